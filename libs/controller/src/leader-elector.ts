import { type Fence } from '#client';

/** Decides which of several replicas of a component acts. */
export interface LeaderElector {
  /**
   * Calls `lead` each time this replica becomes leader; the signal aborts when leadership is lost or `stop` is called.
   * Resolves after `stop`, when the last `lead` has returned.
   *
   * `since` is the store revision at which the term began. Earlier leaders cannot write after it, so a cache that has reached it shows
   * all of their writes. It is 0 without a lease.
   */
  run(lead: (signal: AbortSignal, since: number) => Promise<void>): Promise<void>;
  /** Stops leading and releases the Lease, so that another replica can take over at once. */
  stop(): Promise<void>;
  /**
   * The term in which this replica leads, which its client sends along with writes. After leadership is lost it remains the last term, so
   * that the store refuses writes that are still in flight. Undefined: this replica has never led, or the elector has no terms.
   */
  fence?(): Fence | undefined;
  /** Whether this replica leads now. Absent if there is no election. */
  isLeading?(): boolean;
  /** Whether no other replica could take over, as on a single server. */
  readonly isAlone?: () => boolean;
}
