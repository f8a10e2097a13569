import { type Clock } from '#machinery';
import { type Logger } from './logger';

/** What code that waits, retries and logs is given, so that tests can replace it. */
export interface BaseDependencies {
  readonly clock: Clock;
  /** Returns a number in [0, 1), for jitter and names. */
  readonly random: () => number;
  readonly logger: Logger;
}

export interface RunningComponent {
  readonly name: string;
  /**
   * Stops accepting work, finishes running work within a limit of the component, and releases every timer, socket and process. Idempotent;
   * rejects only if something could not be released.
   */
  stop(): Promise<void>;
  /** Time that its settings add to a stop, such as a delay for load balancers. */
  readonly stopMs?: number;
  /** Whether the component will do nothing until time passes or it gets new work. Absent if the component does not know. */
  isIdle?(): boolean;
  /** The number of objects that wait for work now. Absent if the component has no queue. */
  countQueued?(): number;
  /** What keeps the component from doing its work now, for `/readyz` and `nestor status`. Empty or absent if nothing does. */
  problems?(): readonly string[];
}
