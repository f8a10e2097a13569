import { type Model, type Operation } from './history';

export type Verdict<Input, Output> =
  | { readonly isLinearizable: true }
  | {
      readonly isLinearizable: false;
      /** The longest valid order that was found, and the operation that does not fit after it. */
      readonly longest: readonly Operation<Input, Output>[];
      readonly stuckAt: Operation<Input, Output>;
    }
  /** Undecided: the search exceeded its step limit. */
  | { readonly isLinearizable: undefined; readonly steps: number };

interface Event<Input, Output> {
  readonly operation: Operation<Input, Output>;
  readonly id: number;
  readonly isCall: boolean;
  /** The matching return event of a call. */
  match: Event<Input, Output> | undefined;
  previous: Event<Input, Output> | undefined;
  next: Event<Input, Output> | undefined;
}

/**
 * Decides whether each operation can have taken effect at one moment between its call and its return. Uses the search of Wing and
 * Gong ("Testing and verifying concurrent objects", 1993) with Lowe's memoization of visited configurations ("Testing for
 * linearizability", 2016). Operations with an unknown outcome may take effect at any time after their call, or never.
 */
export function checkLinearizability<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  maxSteps = 20_000_000,
): Verdict<Input, Output> {
  const head = eventsInOrder(operations);
  const done = new Bits(operations.length);
  const seen = new Map<string, Set<string>>();
  const path: { call: Event<Input, Output>; before: State }[] = [];
  let state = model.initial;
  let longest: Operation<Input, Output>[] = [];
  let stuckAt: Operation<Input, Output> | undefined;

  let event = head.next;
  for (let steps = 0; event !== undefined; steps++) {
    if (steps > maxSteps) return { isLinearizable: undefined, steps };
    if (event.isCall) {
      const after = model.step(state, event.operation.input, event.operation.output);
      if (after !== undefined && isNew(seen, done, event.id, model.key(after))) {
        path.push({ call: event, before: state });
        done.set(event.id);
        state = after;
        lift(event);
        event = head.next;
      } else event = event.next;
    } else {
      // This operation returned, but no remaining operation can take effect before that. So an earlier choice was wrong:
      // backtrack.
      if (path.length >= longest.length) {
        longest = path.map(({ call }) => call.operation);
        stuckAt = event.operation;
      }
      const last = path.pop();
      if (last === undefined) return { isLinearizable: false, longest, stuckAt: stuckAt ?? event.operation };
      state = last.before;
      done.clear(last.call.id);
      unlift(last.call);
      event = last.call.next;
    }
  }
  return { isLinearizable: true };
}

/**
 * Splits a history by object. By locality (Herlihy and Wing) a history is linearizable if the history of each object is, which is
 * much cheaper to check.
 */
export function partition<Input, Output>(
  operations: readonly Operation<Input, Output>[],
  objectOf: (input: Input) => string,
): Map<string, Operation<Input, Output>[]> {
  const objects = new Map<string, Operation<Input, Output>[]>();
  for (const operation of operations) {
    const object = objectOf(operation.input);
    const own = objects.get(object);
    if (own === undefined) objects.set(object, [operation]);
    else own.push(operation);
  }
  return objects;
}

function eventsInOrder<Input, Output>(operations: readonly Operation<Input, Output>[]): Event<Input, Output> {
  const events: { at: number; event: Event<Input, Output> }[] = [];
  for (const [id, operation] of operations.entries()) {
    const links = { operation, id, previous: undefined, next: undefined };
    const end: Event<Input, Output> = { ...links, isCall: false, match: undefined };
    events.push({ at: operation.call, event: { ...links, isCall: true, match: end } });
    events.push({ at: operation.return, event: end });
  }
  // At equal times calls sort before returns, so that the operations count as concurrent.
  events.sort((a, b) => (a.at === b.at ? Number(b.event.isCall) - Number(a.event.isCall) : a.at < b.at ? -1 : 1));
  const head: Event<Input, Output> = {
    operation: operations[0]!,
    id: -1,
    isCall: true,
    match: undefined,
    previous: undefined,
    next: undefined,
  };
  let last = head;
  for (const { event } of events) {
    last.next = event;
    event.previous = last;
    last = event;
  }
  return head;
}

/** Removes a call and its return from the list. They keep their links, so that `unlift` can restore them in reverse order. */
function lift<Input, Output>(call: Event<Input, Output>): void {
  unlink(call);
  unlink(call.match!);
}

function unlift<Input, Output>(call: Event<Input, Output>): void {
  relink(call.match!);
  relink(call);
}

function unlink<Input, Output>(event: Event<Input, Output>): void {
  event.previous!.next = event.next;
  if (event.next !== undefined) event.next.previous = event.previous;
}

function relink<Input, Output>(event: Event<Input, Output>): void {
  event.previous!.next = event;
  if (event.next !== undefined) event.next.previous = event;
}

function isNew(seen: Map<string, Set<string>>, done: Bits, id: number, state: string): boolean {
  done.set(id);
  const name = done.name();
  done.clear(id);
  const states = seen.get(name);
  if (states === undefined) seen.set(name, new Set([state]));
  else if (states.has(state)) return false;
  else states.add(state);
  return true;
}

/** The set of operations that already have a place in the order. */
class Bits {
  private readonly words: Uint16Array;

  constructor(count: number) {
    this.words = new Uint16Array(Math.ceil(count / 16));
  }

  set(bit: number): void {
    this.words[bit >> 4]! |= 1 << (bit & 15);
  }

  clear(bit: number): void {
    this.words[bit >> 4]! &= ~(1 << (bit & 15));
  }

  name(): string {
    return String.fromCharCode(...this.words);
  }
}
