import { busHeartbeatLease, type Lease, type Node, type Pod, resources, strictLeaseAnnotation } from '#api';
import { smallClusterNodes } from '#bus';
import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  type EventRecorder,
  type Informer,
  InjectClient,
  InjectClock,
  InjectConfig,
  type Lister,
  type ReconcileResult,
  InjectInformer,
  InjectLister,
  InjectRecorder,
  InjectRegistry,
  InjectWatches,
  Reconciler,
  type Watches,
} from '#controller';
import {
  type Clock,
  type DeepReadonly,
  type Stored,
  findCondition,
  formatTime,
  hasReason,
  type KubernetesObject,
  keyOf,
  scaleTimeout,
} from '#machinery';
import { isPodTerminal, silentNodeReason } from '#pods';
import { type Registry } from '#telemetry';
import { type NodeControllerConfig } from '../config';
import { AwakeClock } from './awake-clock';
import { evictionIntervalMs, isNodeReady, zoneOf } from './eviction-pace';
import { listenToHeartbeats } from './heartbeat-listener';
import { desiredTaints, isEvicting } from './taints';
import { unknownConditions } from './unknown-conditions';
import { ZoneCensus } from './zone-census';
import { ZoneMetrics } from './zone-metrics';

const LEASES = 'kube-node-lease';
const DEFAULT_GRACE_MS = 50_000;
const NODE = 'node-lifecycle/node';
/** How often to check whether the pods of a failed node may be evicted now. */
const EVICTION_CHECK_MS = 5000;
/** If more workers of a large cluster fall silent together, probably their broker has failed, and they are reconnecting. */
const MASS_SILENCE_NODES = 10;

/**
 * Monitors nodes. A node without heartbeats for the grace period becomes `Unknown`; conditions become taints; pods of a node that is not
 * ready are marked not ready, so that they are removed from endpoints.
 *
 * The grace period starts when a heartbeat *arrives*, on this process's monotonic clock, so the nodes' clocks do not matter. Time in which
 * this process was suspended or not leading does not count, because it could not receive heartbeats.
 */
@Reconciler({ for: resources.nodes, hasOwnWatch: true, name: 'node_lifecycle_controller' })
export class NodeLifecycleReconciler implements Reconciler<Node> {
  private readonly graceMs: number;
  /** The grace period when many workers must reconnect at once. It is scaled, because a slow broker needs longer for their TLS handshakes. */
  private readonly reconnectMs: number;
  private readonly census = new ZoneCensus();
  private readonly lastSeen = new Map<string, number>();
  private readonly awake: AwakeClock;
  /** The last node of each zone whose pods were to be evicted, and when (monotonic). */
  private readonly evicted = new Map<string, { readonly node: string; readonly at: number }>();
  /** Until this time of the `AwakeClock`, workers have the full grace period. */
  private patientUntil = 0;
  /** When each worker last sent a heartbeat after it had missed some, on the `AwakeClock`. */
  private readonly returnedAt = new Map<string, number>();
  private isAnyReady = false;
  private readonly metrics: ZoneMetrics;
  /** The current term of leadership; aborted when this replica does not lead. */
  private term = AbortSignal.abort();
  /** References to the nodes whose registration has been reported in this term, by name. */
  private readonly registered = new Map<string, KubernetesObject>();

  constructor(
    @InjectClient('node-controller') private readonly client: ObjectClient,
    @InjectRecorder('node-controller') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectConfig() private readonly config: NodeControllerConfig,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectLister(resources.leases) private readonly leases: Lister<Lease>,
    @InjectInformer(resources.pods) private readonly pods: Informer<Pod>,
    @InjectRegistry() registry: Registry,
    @InjectWatches() private readonly watches: Watches,
  ) {
    this.awake = new AwakeClock(clock);
    this.graceMs = config.gracePeriodMs ?? DEFAULT_GRACE_MS;
    this.reconnectMs = scaleTimeout(this.graceMs);
    this.metrics = new ZoneMetrics(registry, () => (this.term.aborted ? new Map() : this.census.zones));
    watches.handler(resources.nodes, {
      onAdd: (node) => this.census.set(node),
      onUpdate: (node) => this.census.set(node),
      onDelete: ({ metadata }) => this.census.remove(metadata.name),
    });
    watches.mapped(
      resources.nodes,
      (node, old) => {
        const name = node.metadata.name;
        if (old === undefined || heartbeat(node) !== heartbeat(old)) this.sawLife(name);
        return [name, ...this.nodesAfterOutage()];
      },
      (node, old) => heartbeat(node) !== heartbeat(old) || !deepEqualSemantic(verdicts(node), verdicts(old)),
    );
    watches.mapped(
      resources.leases,
      ({ metadata }, old) => {
        if (metadata.namespace !== LEASES) return [];
        const name = metadata.name;
        const silentFor = this.silence(name);
        this.sawLife(name);
        // A lease that is renewed in time changes nothing.
        const graceMs = this.graceOf(name);
        return silentFor >= graceMs || graceMs < this.graceOfLease(old) ? [name] : [];
      },
      (lease, old) => renewal(lease) !== renewal(old),
    );
    this.pods.addIndex(NODE, (pod) => [pod.spec?.nodeName ?? '']);
  }

  lead(signal: AbortSignal): void {
    this.term = signal;
    this.awake.run(signal);
    this.lastSeen.clear();
    this.returnedAt.clear();
    this.evicted.clear();
    this.registered.clear();
    if (this.config.bus === undefined) return;
    listenToHeartbeats(this.config.bus, signal, {
      isLargeCluster: () => this.census.size > smallClusterNodes,
      onHeartbeat: (name) => {
        if (!this.lastSeen.has(name)) return;
        const [silentFor, graceMs] = [this.silence(name), this.graceOf(name)];
        if (silentFor >= graceMs) this.watches.queue.add(name);
        if (silentFor > graceMs / 2) this.returnedAt.set(name, this.awake.now());
        this.sawLife(name);
      },
    });
  }

  async reconcile(node: Stored<Node>): Promise<ReconcileResult | void> {
    const { name } = node.metadata;
    this.reportMembership(name, node);
    if (!this.lastSeen.has(name)) this.sawLife(name);
    const silentFor = this.silence(name);
    const now = formatTime(this.clock.now());
    const ownGraceMs = this.graceOf(name);
    const graceMs = silentFor >= ownGraceMs && this.isMassSilence(node) ? this.reconnectMs : ownGraceMs;
    if (silentFor >= graceMs) {
      const conditions = unknownConditions(node, now);
      // The taints follow when the cache shows the new conditions.
      if (conditions !== undefined) return this.markUnknown(node, conditions);
    }
    const mayEvict = isNodeReady(node) || this.mayEvict(node);
    const taints = desiredTaints(node, now, mayEvict);
    if (taints !== undefined) {
      await this.setTaints(node, taints);
      if (!isEvicting(node) && isEvicting({ spec: { taints } })) this.metrics.evicted(node);
    }
    if (!isNodeReady(node)) await this.markPodsNotReady(node);
    const waits = [...(silentFor < graceMs ? [graceMs - silentFor] : []), ...(mayEvict ? [] : [EVICTION_CHECK_MS])];
    if (waits.length > 0) return { requeueAfterMs: Math.min(...waits) };
  }

  gone(name: string): void {
    this.reportMembership(name, undefined);
    this.lastSeen.delete(name);
    this.returnedAt.delete(name);
  }

  /** Records an event when a node joins or leaves. As upstream, all nodes join again at the start of a term. */
  private reportMembership(name: string, node: Stored<Node> | undefined): void {
    const known = this.registered.get(name);
    if ((known === undefined) === (node === undefined)) return;
    if (node !== undefined) {
      this.registered.set(name, { apiVersion: 'v1', kind: 'Node', metadata: { name, uid: node.metadata.uid } });
      const text = `Node ${name} event: Registered Node ${name} in Controller`;
      this.recorder.event(node, 'Normal', 'RegisteredNode', text);
    } else if (known !== undefined) {
      this.registered.delete(name);
      const text = `Node ${name} event: Removing Node ${name} from Controller`;
      this.recorder.event(known, 'Normal', 'RemovingNode', text);
    }
  }

  /** All nodes, if the first one has become ready or the last one has failed. */
  private nodesAfterOutage(): string[] {
    const { isAnyReady } = this.census;
    if (isAnyReady === this.isAnyReady) return [];
    this.isAnyReady = isAnyReady;
    return this.nodes.list().map(keyOf);
  }

  /**
   * Whether the pods of a failed node may be evicted now. If no node is ready, they may not: probably this process is cut off from the nodes, whose
   * pods still run.
   */
  private mayEvict(node: Stored<Node>): boolean {
    if (!this.census.isAnyReady) return false;
    const name = node.metadata.name;
    const zone = zoneOf(node);
    const last = this.evicted.get(zone);
    if (isEvicting(node) || last?.node === name) return true;
    const now = this.clock.monotonic();
    const intervalMs = evictionIntervalMs(this.census.zone(zone));
    if (intervalMs === Infinity || now - (last?.at ?? -Infinity) < intervalMs) return false;
    this.evicted.set(zone, { node: name, at: now });
    return true;
  }

  private graceOf(name: string): number {
    return this.graceOfLease(this.leases.get(LEASES, name));
  }

  private graceOfLease(lease: DeepReadonly<Lease> | undefined): number {
    if (lease?.metadata?.annotations?.[strictLeaseAnnotation] === undefined) return this.graceMs;
    const seconds = beatsOnBus(lease)
      ? Number(lease.metadata.annotations[busHeartbeatLease.annotation]) || Infinity
      : (lease.spec?.leaseDurationSeconds ?? Infinity);
    return Math.min(seconds * 1000, this.graceMs);
  }

  /**
   * Whether many workers have missed heartbeats together with this node, as after the loss of a broker. Workers that have already
   * reconnected count too, or the slowest worker would look like a single dead machine. The result stays true for `reconnectMs`.
   */
  private isMassSilence(node: Stored<Node>): boolean {
    const isLate = (one: Stored<Node>): boolean => {
      const { name } = one.metadata;
      return (
        isNodeReady(one) && beatsOnBus(this.leases.get(LEASES, name)) && this.silence(name) > this.graceOf(name) / 2
      );
    };
    if (this.census.size <= smallClusterNodes || !isLate(node)) return false;
    const now = this.awake.now();
    const silentSince = now - this.silence(node.metadata.name);
    const wasLate = (one: Stored<Node>): boolean =>
      isLate(one) || (this.returnedAt.get(one.metadata.name) ?? -Infinity) > silentSince;
    if (now >= this.patientUntil && this.nodes.list().filter(wasLate).length > MASS_SILENCE_NODES)
      this.patientUntil = now + this.reconnectMs;
    return now < this.patientUntil;
  }

  private sawLife(name: string): void {
    this.lastSeen.set(name, this.awake.now());
  }

  private silence(name: string): number {
    const seen = this.lastSeen.get(name);
    return seen === undefined ? 0 : this.awake.now() - seen;
  }

  private async markUnknown(node: Stored<Node>, conditions: object[]): Promise<void> {
    const name = node.metadata.name;
    const wasReady = isNodeReady(node);
    const patch = { metadata: { uid: node.metadata.uid }, status: { conditions } };
    await this.client.patch(resources.nodes, { namespace: '', name }, 'strategic', patch, { subresource: 'status' });
    if (wasReady) this.recorder.event(node, 'Normal', 'NodeNotReady', `Node ${name} status is now: NodeNotReady`);
  }

  private async setTaints(node: Stored<Node>, taints: object[]): Promise<void> {
    const { name, resourceVersion } = node.metadata;
    await this.client.patch(resources.nodes, { namespace: '', name }, 'merge', {
      metadata: { resourceVersion },
      spec: { taints },
    });
  }

  private async markPodsNotReady(node: Stored<Node>): Promise<void> {
    const isSilent = findCondition(node.status, 'Ready')?.status === 'Unknown';
    for (const pod of this.pods.lister.byIndex(NODE, node.metadata.name)) {
      const condition = markedReadyCondition(pod, isSilent, formatTime(this.clock.now()));
      if (condition === undefined) continue;
      const key = { namespace: pod.metadata.namespace ?? '', name: pod.metadata.name };
      const patch = { metadata: { uid: pod.metadata.uid }, status: { conditions: [condition] } };
      try {
        await this.client.patch(resources.pods, key, 'strategic', patch, { subresource: 'status' });
        this.recorder.event(pod, 'Warning', 'NodeNotReady', 'Node is not ready');
      } catch (error) {
        if (!hasReason(error, 'NotFound')) throw error;
      }
    }
  }
}

/**
 * The Ready condition for a pod of a node that is not ready, or undefined if it needs no change. Upstream leaves a pod alone that is not
 * ready anyway. Users who may not read Nodes would then take the last report of a silent node for the pod's present state.
 */
function markedReadyCondition(pod: Stored<Pod>, isSilent: boolean, now: string): object | undefined {
  const ready = findCondition(pod.status, 'Ready');
  if (ready?.status === 'True') return { ...ready, status: 'False', lastTransitionTime: now };
  const isMarked = ready !== undefined && (!ready.reason || ready.reason === silentNodeReason);
  if (!isSilent || isMarked || isPodTerminal(pod)) return undefined;
  const message = 'The node has stopped reporting, so the state of the containers is unknown.';
  return { type: 'Ready', lastTransitionTime: now, ...ready, status: 'False', reason: silentNodeReason, message };
}

function beatsOnBus(lease: DeepReadonly<Lease> | undefined): boolean {
  return lease?.spec?.leaseDurationSeconds === busHeartbeatLease.durationSeconds;
}

function heartbeat(node: Stored<Node>): string | undefined {
  return findCondition(node.status, 'Ready')?.lastHeartbeatTime;
}

/** The fields of a node, besides heartbeats, that this reconciler depends on. */
function verdicts(node: Stored<Node>): unknown {
  const conditions = node.status?.conditions?.map(({ type, status }) => [type, status]);
  return [conditions, node.spec?.taints, node.spec?.unschedulable];
}

function renewal(lease: Stored<Lease>): string | undefined {
  return lease.spec?.renewTime;
}
