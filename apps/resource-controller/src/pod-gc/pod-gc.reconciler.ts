import { type Node, type Pod, type PodCondition, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  InjectClient,
  InjectClock,
  InjectConfig,
  type Informer,
  type Lister,
  type ReconcileResult,
  InjectInformer,
  InjectLister,
  InjectRegistry,
  InjectWatches,
  KeyReconciler,
  type Watches,
} from '#controller';
import { type Clock, type Stored, formatTime, hasReason, ignoring, isConditionTrue, keyOf, parseKey } from '#machinery';
import { isPodTerminal } from '#pods';
import { metricsIn, type Registry, type Counter } from '#telemetry';
import { type ResourceControllerConfig } from '../config';

/** How long a node must be missing before its pods are deleted, since the cache may be out of date. */
const QUARANTINE_MS = 40_000;
/** The API server removes a terminating pod without a node itself, right after it has marked it. */
const REMOVAL_MS = 5_000;
const DEFAULT_THRESHOLD = 12_500;
/** Stands for all finished pods. Counting them takes time in proportion to their number, so it is not done for each. */
const FINISHED = '/finished';
const FINISHED_INTERVAL_MS = 1000;
const NODE = 'pod-gc/node';
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';

/** Why a pod is deleted: the label `reason` of upstream's metrics. */
type Reason = 'terminated' | 'out-of-service' | 'orphaned' | 'unscheduled';

/**
 * Deletes pods that no node agent will delete: on nodes that are deleted or out of service, and terminating ones without a node. Also deletes the
 * oldest finished pods. Keys are pods, and `FINISHED`.
 */
@KeyReconciler({ name: 'podgc' })
export class PodGcReconciler implements KeyReconciler {
  private readonly threshold: number;
  private readonly deletions: Counter;
  private readonly errors: Counter;
  /** Since when nodes with pods have been missing (monotonic), by name. */
  private readonly missingSince = new Map<string, number>();

  constructor(
    @InjectClient('pod-garbage-collector') private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectConfig() config: ResourceControllerConfig,
    @InjectInformer(resources.pods) private readonly pods: Informer<Pod>,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectRegistry() registry: Registry,
    @InjectWatches() private readonly watches: Watches,
  ) {
    this.threshold = config.terminatedPodThreshold ?? DEFAULT_THRESHOLD;
    const { counter } = metricsIn(registry, 'pod_gc_collector_', ['namespace', 'reason']);
    this.deletions = counter('force_delete_pods_total', 'Number of pods that are being forcefully deleted');
    this.errors = counter('force_delete_pod_errors_total', 'Number of errors when forcefully deleting pods');
    watches.mapped(
      resources.pods,
      (object) => [keyOf(object)],
      (pod, old) => isPodTerminal(pod) !== isPodTerminal(old) || isTerminating(pod),
    );
    this.pods.addIndex(NODE, (pod) => [pod.spec?.nodeName ?? '']);
    watches.mapped(
      resources.nodes,
      (node) => this.pods.lister.byIndex(NODE, node.metadata.name).map(keyOf),
      (node, old) => isOutOfService(node) !== isOutOfService(old),
    );
  }

  /** A node that was missing in an earlier term may have existed since. */
  lead(): void {
    this.missingSince.clear();
  }

  async reconcile(key: string): Promise<ReconcileResult | void> {
    if (key === FINISHED) return this.removeSurplus();
    const { namespace, name } = parseKey(key);
    const pod = this.pods.lister.get(namespace, name);
    if (pod === undefined) return;
    const nodeName = pod.spec?.nodeName ?? '';
    if (nodeName === '') {
      if (!isTerminating(pod)) return;
      const sinceDeletion = this.clock.now() - Date.parse(pod.metadata.deletionTimestamp ?? '');
      // Negative if the clocks differ.
      if (sinceDeletion >= 0 && sinceDeletion < REMOVAL_MS) return { requeueAfterMs: REMOVAL_MS - sinceDeletion };
      return this.remove(pod, 'unscheduled');
    }
    const node = this.nodes.get('', nodeName);
    if (node === undefined) return this.handleOrphan(pod, nodeName);
    this.missingSince.delete(nodeName);
    if (isTerminating(pod) && isOutOfService(node)) await this.remove(pod, 'out-of-service');
    if (isPodTerminal(pod)) this.watches.queue.addAfter(FINISHED, FINISHED_INTERVAL_MS);
  }

  private async handleOrphan(pod: Stored<Pod>, nodeName: string): Promise<ReconcileResult | void> {
    const now = this.clock.monotonic();
    const since = this.missingSince.get(nodeName) ?? now;
    this.missingSince.set(nodeName, since);
    const left = since + QUARANTINE_MS - now;
    if (left > 0) return { requeueAfterMs: left };
    const node = await ignoring(this.client.get(resources.nodes, { namespace: '', name: nodeName }), 'NotFound');
    if (node === undefined) await this.remove(pod, 'orphaned');
  }

  /** Deletes the oldest finished pods beyond the threshold. */
  private async removeSurplus(): Promise<void> {
    const finished = this.pods.lister.list().filter((pod) => isPodTerminal(pod) && !isTerminating(pod));
    if (finished.length <= this.threshold) return;
    const oldestFirst = [...finished].sort((a, b) => compareAge(a, b));
    for (const pod of oldestFirst.slice(0, finished.length - this.threshold)) await this.remove(pod, 'terminated');
  }

  private disruptionOf({ metadata }: Stored<Pod>): PodCondition {
    return {
      type: 'DisruptionTarget',
      status: 'True',
      reason: 'DeletionByPodGC',
      message: 'PodGC: node no longer exists',
      observedGeneration: metadata.generation,
      lastTransitionTime: formatTime(this.clock.now()),
    };
  }

  /**
   * Marks a pod that has not terminated as failed, so that its owner replaces it, and deletes it without a grace period. A job may ignore the
   * failure of a disrupted pod; one that a client has deleted is none.
   */
  private async remove(pod: Stored<Pod>, reason: Reason): Promise<void> {
    const { namespace = '', name } = pod.metadata;
    const key = { namespace, name };
    this.deletions.inc({ namespace, reason });
    try {
      if (!isPodTerminal(pod)) {
        const status = { phase: 'Failed', ...(reason === 'orphaned' ? { conditions: [this.disruptionOf(pod)] } : {}) };
        const patch = { metadata: { uid: pod.metadata.uid }, status };
        await this.client.patch(resources.pods, key, 'strategic', patch, { subresource: 'status' });
      }
      await this.client.delete(resources.pods, key, {
        gracePeriodSeconds: 0,
        preconditions: { uid: pod.metadata.uid },
      });
    } catch (error) {
      if (hasReason(error, 'NotFound', 'Conflict')) return;
      this.errors.inc({ namespace, reason });
      throw error;
    }
  }
}

function isTerminating(pod: Stored<Pod>): boolean {
  return pod.metadata.deletionTimestamp !== undefined;
}

/**
 * Whether an administrator has declared with a taint that the node is shut down (KEP-2268). The taint is ignored while the
 * node is ready, because its pods still run and can end gracefully.
 */
function isOutOfService({ spec, status }: Stored<Node>): boolean {
  const isReady = isConditionTrue(status, 'Ready');
  return isReady !== true && (spec?.taints?.some((taint) => taint.key === OUT_OF_SERVICE) ?? false);
}

function compareAge(a: Stored<Pod>, b: Stored<Pod>): number {
  const [left, right] = [a.metadata.creationTimestamp ?? '', b.metadata.creationTimestamp ?? ''];
  if (left !== right) return left < right ? -1 : 1;
  return a.metadata.name < b.metadata.name ? -1 : 1;
}
