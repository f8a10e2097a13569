import { Inject, Injectable } from '@nestjs/common';
import { type Clock } from '#machinery';
import { type KeyValueStore } from '#store';
import { CLOCK, STORE } from '../core/tokens';

/** Time for which a lease accepts new objects. Its lifetime is longer by the same time. */
const reuseSeconds = 60;
/** Maximum number of objects per lease, since expiry deletes them all in one step (upstream's limit). */
const maximumObjects = 1000;

interface OpenLease {
  readonly id: Promise<bigint>;
  readonly openUntilMs: number;
  objects: number;
}

/**
 * Provides leases for objects that expire (Events). Objects written close together share a lease, since separate leases
 * would cost more than the events themselves.
 */
@Injectable()
export class LeasePool {
  private readonly open = new Map<number, OpenLease>();

  constructor(
    @Inject(STORE) private readonly store: KeyValueStore,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /** Returns a lease that lasts for `ttlSeconds` to `ttlSeconds` plus a minute. Rejects with `StoreError`. */
  async leaseFor(ttlSeconds: number): Promise<bigint> {
    const now = this.clock.now();
    let lease = this.open.get(ttlSeconds);
    if (lease === undefined || now >= lease.openUntilMs || lease.objects >= maximumObjects) {
      const granted = this.store.leaseGrant(ttlSeconds + reuseSeconds).then(({ id }) => id);
      lease = { id: granted, openUntilMs: now + reuseSeconds * 1000, objects: 0 };
      this.open.set(ttlSeconds, lease);
    }
    lease.objects++;
    try {
      return await lease.id;
    } catch (error) {
      if (this.open.get(ttlSeconds) === lease) this.open.delete(ttlSeconds);
      throw error;
    }
  }
}
