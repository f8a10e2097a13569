import { type Clock, type Timer } from '#machinery';
import { type LeaseCheckpoint } from './command';
import { storeErrors } from './errors';
import { type Lease, type Leases } from './mvcc/leases';

/**
 * Interval at which the remaining TTL of long leases is checkpointed, and delay before a failed revoke is retried.
 * With etcd's five minutes, no Event would expire on a server that restarts every few minutes.
 */
const CHECKPOINT_INTERVAL_MS = 60_000;
const REVOKE_RETRY_MS = 3_000;

export interface LeaseProposer {
  revoke(id: bigint): Promise<void>;
  checkpoint(checkpoints: readonly LeaseCheckpoint[]): Promise<void>;
}

interface Deadline {
  /** On the monotonic clock, in milliseconds. */
  at: number;
  /** Set once the revoke has been proposed; the lease can no longer be renewed. */
  revoking: Promise<void> | undefined;
}

/**
 * Tracks lease expiry on the leader. Only the lessor reads the clock; a lease ends when its revoke is applied from the
 * log. A new leader starts each lease with the remaining TTL of its last checkpoint, so a lease may expire late but
 * never early.
 */
export class Lessor {
  private readonly deadlines = new Map<bigint, Deadline>();
  private expiryTimer: Timer | undefined;
  private timerAt = Infinity;
  private checkpointTimer: Timer | undefined;
  private isPrimary = false;

  constructor(
    private readonly clock: Clock,
    private readonly leasesNow: () => Leases,
    private readonly proposer: LeaseProposer,
    private readonly onError: (error: unknown) => void,
  ) {}

  /**
   * This member became leader: starts a deadline for every lease of the state machine.
   * @param extraMs added to each deadline, for the time in which the previous leader may still have renewed leases
   */
  promote(extraMs: number): void {
    this.isPrimary = true;
    for (const lease of this.leases.all()) this.granted(lease.id, extraMs);
  }

  /** This member lost leadership or stops. */
  demote(): void {
    this.isPrimary = false;
    this.deadlines.clear();
    this.expiryTimer?.cancel();
    this.expiryTimer = undefined;
    this.timerAt = Infinity;
    this.checkpointTimer?.cancel();
    this.checkpointTimer = undefined;
  }

  /** A grant has been applied. */
  granted(id: bigint, extraMs = 0): void {
    const lease = this.leases.get(id);
    if (lease === undefined || !this.isPrimary) return;
    const seconds = lease.remaining > 0 ? lease.remaining : lease.ttl;
    const at = this.clock.monotonic() + seconds * 1000 + extraMs;
    this.deadlines.set(id, { at, revoking: undefined });
    // Finding the earliest deadline takes time linear in the number of leases.
    if (this.expiryTimer === undefined || at < this.timerAt) this.armExpiry();
    this.armCheckpoints();
  }

  /** A revoke has been applied. */
  revoked(id: bigint): void {
    this.deadlines.delete(id);
  }

  /** @returns the renewed TTL in seconds */
  async renew(id: bigint): Promise<number> {
    const { lease, deadline } = this.lookup(id);
    if (deadline.revoking !== undefined || deadline.at <= this.clock.monotonic()) {
      // "Not found" implies that the lease's keys are deleted, so wait for the revoke.
      await deadline.revoking;
      throw storeErrors.leaseNotFound();
    }
    if (lease.remaining > 0) await this.proposer.checkpoint([{ id, remaining: 0 }]);
    deadline.at = this.clock.monotonic() + lease.ttl * 1000;
    return lease.ttl;
  }

  /** Remaining whole seconds; undefined if the lease does not exist or has expired. */
  remaining(id: bigint): number | undefined {
    const deadline = this.deadlines.get(id);
    if (deadline === undefined) return undefined;
    const left = deadline.at - this.clock.monotonic();
    return left <= 0 ? undefined : Math.floor(left / 1000);
  }

  private get leases(): Leases {
    return this.leasesNow();
  }

  private lookup(id: bigint): { lease: Lease; deadline: Deadline } {
    const lease = this.leases.get(id);
    const deadline = this.deadlines.get(id);
    if (lease === undefined || deadline === undefined) throw storeErrors.leaseNotFound();
    return { lease, deadline };
  }

  private armExpiry(): void {
    if (!this.isPrimary) return;
    let soonest = Infinity;
    for (const { at, revoking } of this.deadlines.values()) if (revoking === undefined && at < soonest) soonest = at;
    if (soonest === Infinity || (this.expiryTimer !== undefined && this.timerAt <= soonest)) return;
    this.expiryTimer?.cancel();
    this.timerAt = soonest;
    // Node's timers overflow beyond 2^31 ms.
    const wait = Math.min(soonest - this.clock.monotonic(), 24 * 3_600_000);
    this.expiryTimer = this.clock.setTimer(Math.max(0, Math.ceil(wait)), () => {
      this.expiryTimer = undefined;
      this.timerAt = Infinity;
      this.expire();
      this.armExpiry();
    });
  }

  private expire(): void {
    const now = this.clock.monotonic();
    for (const [id, deadline] of this.deadlines) {
      if (deadline.at > now || deadline.revoking !== undefined) continue;
      deadline.revoking = this.proposer.revoke(id).catch((error: unknown) => {
        deadline.revoking = undefined;
        // Either the lease is already revoked, or the proposal failed (a full disk, for example) and the lease lives a
        // little longer.
        if (this.leases.get(id) === undefined || !this.isPrimary) return;
        this.onError(error);
        deadline.at = this.clock.monotonic() + REVOKE_RETRY_MS;
        this.armExpiry();
      });
    }
  }

  private armCheckpoints(): void {
    if (!this.isPrimary || this.checkpointTimer !== undefined || this.deadlines.size === 0) return;
    this.checkpointTimer = this.clock.setTimer(CHECKPOINT_INTERVAL_MS, () => {
      this.checkpointTimer = undefined;
      const checkpoints: LeaseCheckpoint[] = [];
      for (const id of this.deadlines.keys()) {
        const remaining = this.remaining(id);
        if (remaining !== undefined && remaining * 1000 > CHECKPOINT_INTERVAL_MS) checkpoints.push({ id, remaining });
      }
      if (checkpoints.length > 0) this.proposer.checkpoint(checkpoints).catch(this.onError);
      this.armCheckpoints();
    });
  }
}
