import { type SoftState } from '#raft';
import { type Clock } from '#machinery';
import { type StoreError } from '../key-value-store';
import { clusterErrors } from '../membership/cluster-errors';

const NO_LEADER: SoftState = { leader: 0n, role: 'follower' };

/** The leader known to this member, since when it leads, and who waits for a change. */
export class LeaderWatch {
  private soft = NO_LEADER;
  private since = -Infinity;
  private readonly waiters = new Set<() => void>();

  /** @param electionMs election timeout of a follower */
  constructor(
    private readonly clock: Clock,
    readonly electionMs: number,
  ) {}

  /** 0n: no known leader. */
  get leader(): bigint {
    return this.soft.leader;
  }

  /** Whether this member is the leader. */
  get isHere(): boolean {
    return this.soft.role === 'leader';
  }

  get isFollower(): boolean {
    return this.soft.role === 'follower';
  }

  /** @returns whether the leader changed, including to none */
  update(soft: SoftState): boolean {
    const isNew = soft.leader !== this.soft.leader;
    this.soft = soft;
    if (isNew && soft.leader !== 0n) this.since = this.clock.monotonic();
    return isNew;
  }

  /** Raft was restarted from its durable state. */
  forget(): void {
    this.soft = NO_LEADER;
  }

  /** Resolves at the next `wake`, or after `ms`. */
  change(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        timer.cancel();
        this.waiters.delete(done);
        resolve();
      };
      const timer = this.clock.setTimer(ms, done);
      this.waiters.add(done);
    });
  }

  wake(): void {
    for (const waiter of [...this.waiters]) waiter();
  }

  /**
   * Proposals handed to Raft before this time are lost: the previous leader failed with them, and the current leader
   * has not committed them within an election timeout. -Infinity: none are known to be lost.
   */
  lostBefore(): number {
    const isSettled = this.clock.monotonic() - this.since > this.electionMs;
    return isSettled ? this.since : -Infinity;
  }

  /** The timeout error for a request that started at this time, as in etcd's `parseProposeCtxErr`. */
  timeoutOf(startedAt: number): StoreError {
    const lost = this.since - 2 * this.electionMs;
    if (startedAt > lost && startedAt < this.since) return clusterErrors.timeoutDueToLeaderFailure();
    return clusterErrors.timeout();
  }
}
