import { Inject, Injectable } from '@nestjs/common';
import { busHeartbeatLease, type Lease, resources, strictLeaseAnnotation } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type DeepReadonly, formatMicroTime, hasReason, ignoring } from '#machinery';
import { type NodeConfig } from '../config';
import { CLIENT, CLOCK, CONFIG } from '../tokens';
import { BusHeartbeats } from './bus-heartbeats';

const key = (name: string) => ({ namespace: 'kube-node-lease', name });

/** The kubelet's default. */
const defaultDurationSeconds = 40;

/**
 * The node's heartbeat (KEP-589). The node controller watches it; renewing it is cheaper than updating the Node's
 * status.
 */
@Injectable()
export class NodeLease {
  private lease: DeepReadonly<Lease> | undefined;
  private renewing: Promise<void> | undefined;
  /** Monotonic time. */
  private triedAt = -Infinity;
  private renewedAt = -Infinity;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly heartbeats: BusHeartbeats,
  ) {}

  get durationSeconds(): number {
    return this.config.leaseDurationSeconds ?? defaultDurationSeconds;
  }

  /** Does nothing while heartbeats on the bus suffice. Concurrent calls share one renewal. @param nodeUid owner of the Lease if it has to be created */
  renew(nodeUid: string | undefined): Promise<void> {
    return (this.renewing ??= this.write(nodeUid).finally(() => (this.renewing = undefined)));
  }

  /** Whether the Lease gets the long duration. A large cluster keeps it during a controller outage, since frequent renewals would overload the store. */
  private get isLong(): boolean {
    return this.heartbeats.isHeard || Boolean(this.heartbeats.lastReceipt?.pauseMs);
  }

  private get isDue(): boolean {
    const { isHeard, lastReceipt } = this.heartbeats;
    const { durationSeconds } = busHeartbeatLease;
    const now = this.clock.monotonic();
    const pauseMs = lastReceipt?.pauseMs ?? 0;
    // In a large cluster, a failed Lease renewal is not retried early while the node controller acknowledges this node's heartbeats.
    // The retries of thousands of nodes would keep the gateways overloaded.
    const isPatient = isHeard && pauseMs > 0;
    if (this.lease === undefined && isPatient && this.renewedAt > -Infinity) return now - this.triedAt >= pauseMs;
    if (this.lease?.spec?.leaseDurationSeconds !== durationSeconds) return true;
    if (now - this.triedAt < pauseMs) return false;
    return !isHeard || now - (isPatient ? this.triedAt : this.renewedAt) >= (durationSeconds * 1000) / 2;
  }

  private async write(nodeUid: string | undefined): Promise<void> {
    if (!this.isDue) return;
    this.triedAt = this.clock.monotonic();
    this.lease ??= await this.find();
    if (this.lease === undefined) {
      this.lease = await this.client.create(resources.leases, this.fresh(nodeUid));
      this.renewedAt = this.triedAt;
      return;
    }
    const { spec } = this.lease;
    const metadata = this.renewedAt > -Infinity ? this.lease.metadata : this.annotated(this.lease.metadata);
    const renewed = {
      ...spec,
      holderIdentity: this.config.nodeName,
      leaseDurationSeconds: this.isLong ? busHeartbeatLease.durationSeconds : this.durationSeconds,
      renewTime: formatMicroTime(this.clock.now()),
    };
    try {
      this.lease = await this.client.update(resources.leases, { ...this.lease, metadata, spec: renewed });
      this.renewedAt = this.triedAt;
    } catch (error) {
      // The Lease was changed or deleted: read it again before the next renewal.
      if (hasReason(error, 'Conflict', 'NotFound')) this.lease = undefined;
      throw error;
    }
  }

  private annotated<T extends DeepReadonly<Lease['metadata']>>(metadata: T): T {
    if (this.durationSeconds >= defaultDurationSeconds) return metadata;
    const timeout = this.config.sendsBusHeartbeats && { [busHeartbeatLease.annotation]: String(this.durationSeconds) };
    return { ...metadata, annotations: { ...metadata?.annotations, ...timeout, [strictLeaseAnnotation]: 'true' } };
  }

  private find(): Promise<DeepReadonly<Lease> | undefined> {
    return ignoring(this.client.get(resources.leases, key(this.config.nodeName)), 'NotFound');
  }

  private fresh(nodeUid: string | undefined): Lease {
    const owner = { apiVersion: 'v1', kind: 'Node', name: this.config.nodeName, uid: nodeUid ?? '' };
    return {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: this.annotated({
        ...key(this.config.nodeName),
        ...(nodeUid === undefined ? {} : { ownerReferences: [owner] }),
      }),
      spec: {
        holderIdentity: this.config.nodeName,
        leaseDurationSeconds: this.durationSeconds,
        renewTime: formatMicroTime(this.clock.now()),
      },
    };
  }
}
