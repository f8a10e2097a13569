/** A request of a client and its response. */
export interface Operation<Input, Output> {
  readonly client: number;
  readonly input: Input;
  /** Start time, on the clock shared by all clients. */
  readonly call: number;
  /** Time of the response. Infinity if the outcome is unknown. */
  readonly return: number;
  /** Undefined if, and only if, `return` is Infinity. */
  readonly output?: Output;
}

/** A sequential specification. States are immutable, and equal keys mean equal states. */
export interface Model<State, Input, Output> {
  readonly initial: State;
  /**
   * @param output undefined: any output is possible
   * @returns the next state; undefined if the output is impossible in this state
   */
  step(state: State, input: Input, output: Output | undefined): State | undefined;
  /** Identifies a state. */
  key(state: State): string;
}
