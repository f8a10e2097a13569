import { type LeaseStatus } from './key-value-store';
import { type Lessor } from './lessor';
import { type MemberMetrics } from './member-metrics';
import { clusterErrors } from './membership/cluster-errors';
import { type Leases } from './mvcc/leases';
import {
  decodeLeaseStatus,
  encodeResponse,
  encodeLeaseStatus,
  type LeaderRequest,
  type LeaderRequests,
} from './replication/leader-requests';
import { type Replicator } from './replication/replicator';

export type LeaseRequest = Exclude<LeaderRequest, { type: 'administration' }>;

export interface LeaseRequestsOptions {
  readonly replicator: Pick<Replicator, 'isLeader'>;
  readonly requests: LeaderRequests;
  readonly lessor: Lessor;
  readonly leases: () => Leases;
  /** See `Replicator.linearize`. */
  readonly linearize: () => Promise<void> | undefined;
  /** @throws StoreError once the store has ended */
  readonly checkOpen: () => void;
  readonly metrics: Pick<MemberMetrics, 'leasesRenewed'>;
}

/** Lease operations that only the leader can serve. On another member they are forwarded to the leader. */
export class LeaseRequests {
  constructor(private readonly options: LeaseRequestsOptions) {}

  /** @returns the renewed TTL in seconds */
  keepAlive(id: bigint): Promise<number> {
    const decode = (response: Buffer): number => response.readDoubleLE();
    return this.options.requests.ask(() => this.renewHere(id), { type: 'keep-alive', id }, decode);
  }

  status(id: bigint): Promise<LeaseStatus> {
    return this.options.requests.ask(() => this.statusHere(id), { type: 'lease-status', id }, decodeLeaseStatus);
  }

  /** Handles a request forwarded by another member that takes this one for the leader. */
  handle(request: LeaseRequest): Promise<Buffer> {
    return encodeResponse(async () => {
      this.options.checkOpen();
      if (request.type === 'lease-status') return encodeLeaseStatus(await this.statusHere(request.id));
      const ttl = Buffer.alloc(8);
      ttl.writeDoubleLE(await this.renewHere(request.id));
      return ttl;
    });
  }

  /**
   * A deposed leader that was paused or partitioned must not renew a lease that the current leader may already have
   * expired. Like etcd's `ensureLeadership`, this first confirms leadership with a majority. A leader elected later
   * grants the lease its full TTL again.
   */
  private async renewHere(id: bigint): Promise<number> {
    const { replicator, lessor, metrics, linearize } = this.options;
    await linearize();
    if (!replicator.isLeader) throw clusterErrors.notLeader();
    const ttl = await lessor.renew(id);
    metrics.leasesRenewed.inc();
    return ttl;
  }

  private async statusHere(id: bigint): Promise<LeaseStatus> {
    const { replicator, lessor, leases, linearize } = this.options;
    // A new leader may not have applied all grants of the previous term yet.
    if (leases().get(id) === undefined) await linearize();
    if (!replicator.isLeader) throw clusterErrors.notLeader();
    const lease = leases().get(id);
    const ttl = lessor.remaining(id);
    if (lease === undefined || ttl === undefined) return { id, ttl: -1, grantedTtl: 0, keys: [] };
    return { id, ttl, grantedTtl: lease.ttl, keys: [...lease.keys].sort() };
  }
}
