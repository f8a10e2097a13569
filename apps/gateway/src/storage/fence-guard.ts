import { type Lease, resources } from '#api';
import { type Fence } from '#client';
import { type DeepReadonly, conflict } from '#machinery';
import { type Compare } from '#store';
import { objectKey, resourceKeyPrefix } from '../core/cache/keys';
import { type VersionedObject } from '../core/cache/versioned-object';

/** Reads leases: from the cache, which may be outdated, or from the store. */
export interface LeaseSource {
  cached(key: string): VersionedObject | undefined;
  read(key: string): Promise<VersionedObject | undefined>;
}

const { group, plural } = resources.leases;
const prefix = resourceKeyPrefix(group, plural);

/**
 * Ties a write to a leader's term: its transaction compares the lease's revision with the one at which holder and
 * transitions were checked. A lease renewal also fails the comparison. The lease is then read again, and the write is
 * repeated if the term still lasts.
 */
export class FenceGuard {
  private readonly key: string;
  private mustRead = false;

  constructor(
    private readonly fence: Fence,
    private readonly source: LeaseSource,
  ) {
    this.key = objectKey(prefix, fence.lease.namespace, fence.lease.name);
  }

  /** Comparisons for the transaction. @throws Conflict if the term is over */
  async compare(): Promise<readonly Compare[]> {
    let lease = this.mustRead ? await this.source.read(this.key) : this.source.cached(this.key);
    // The cache may be outdated, so read the store before rejecting the write.
    if (!this.mustRead && !this.isCurrent(lease)) lease = await this.source.read(this.key);
    if (lease === undefined || !this.isCurrent(lease)) throw this.refusal();
    return [{ key: this.key, target: 'mod', result: 'equal', operand: lease.revision }];
  }

  /** Call this after a failed transaction: the lease may have changed. */
  outdated(): void {
    this.mustRead = true;
  }

  private isCurrent(stored: VersionedObject | undefined): boolean {
    const lease: DeepReadonly<Lease> | undefined = stored?.object;
    const { holderIdentity, leaseTransitions } = lease?.spec ?? {};
    return holderIdentity === this.fence.holder && (leaseTransitions ?? 0) === this.fence.transitions;
  }

  private refusal(): Error {
    const { lease, holder, transitions } = this.fence;
    const cause = `the term in which ${holder} led (transitions ${transitions}) is over, so it may not write any more`;
    return conflict({ group, resource: plural }, lease.name, cause);
  }
}
