import { type Node, type Pod, type PodCondition, resources, type Taint } from '#api';
import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  type EventRecorder,
  type Informer,
  InjectClient,
  InjectClock,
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
import { type Clock, type DeepReadonly, type Stored, formatTime, hasReason, keyOf, parseKey } from '#machinery';
import { type Registry, Counter, Histogram } from '#telemetry';
import { toleranceSeconds } from './tolerance';

const NODE = 'taint-eviction/node';

/** Deletes pods that do not tolerate a `NoExecute` taint of their node, or whose `tolerationSeconds` are over. Keys are pods. */
@Reconciler({
  for: resources.pods,
  only: (pod) => Boolean(pod.spec?.nodeName),
  updates: hasOtherNodeOrTolerations,
  name: 'taint_eviction',
})
export class TaintEvictionReconciler implements Reconciler<Pod> {
  private readonly deletions: Counter;
  private readonly deletionLatency: Histogram;
  /** When a pod's `tolerationSeconds` began (monotonic), by key. */
  private readonly since = new Map<string, { readonly uid: string; readonly start: number }>();

  constructor(
    @InjectClient('node-controller') private readonly client: ObjectClient,
    @InjectRecorder('taint-eviction-controller') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectInformer(resources.pods) private readonly pods: Informer<Pod>,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectRegistry() registry: Registry,
    @InjectWatches() watches: Watches,
  ) {
    // As upstream: the taint eviction controller has no role of its own.
    const registers = [registry];
    this.deletions = new Counter({
      name: 'taint_eviction_controller_pod_deletions_total',
      help: 'Total number of Pods deleted by TaintEvictionController since its start.',
      registers,
    });
    this.deletionLatency = new Histogram({
      name: 'taint_eviction_controller_pod_deletion_duration_seconds',
      help: 'Time between the end of the toleration and the deletion of the Pod',
      buckets: [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 30, 60, 120, 180, 240],
      registers,
    });
    this.pods.addIndex(NODE, (pod) => [pod.spec?.nodeName ?? '']);
    watches.mapped(
      resources.nodes,
      (node) => this.pods.lister.byIndex(NODE, node.metadata.name).map(keyOf),
      (node, old) => !deepEqualSemantic(noExecute(node), noExecute(old)),
    );
  }

  /** `tolerationSeconds` start again in each term, because taints may have been removed in between. Upstream's also start with the process. */
  lead(): void {
    this.since.clear();
  }

  async reconcile(pod: Stored<Pod>): Promise<ReconcileResult | void> {
    const key = keyOf(pod);
    if (pod.metadata.deletionTimestamp !== undefined) return this.gone(key);
    const taints = noExecute(this.nodes.get('', pod.spec?.nodeName ?? ''));
    const seconds = taints.length === 0 ? Infinity : toleranceSeconds(taints, pod.spec?.tolerations ?? []);
    if (seconds === Infinity) {
      if (this.since.delete(key)) {
        this.recorder.event(pod, 'Normal', 'TaintManagerEviction', `Cancelling deletion of Pod ${key}`);
      }
      return;
    }
    const leftMs = this.start(key, pod.metadata.uid) + seconds * 1000 - this.clock.monotonic();
    if (leftMs > 0) return { requeueAfterMs: leftMs };
    await this.evict(pod, key, -leftMs);
  }

  gone(key: string): void {
    this.since.delete(key);
  }

  /** When the pod's `tolerationSeconds` began. Starts them if necessary. */
  private start(key: string, uid: string): number {
    const known = this.since.get(key);
    if (known?.uid === uid) return known.start;
    const start = this.clock.monotonic();
    this.since.set(key, { uid, start });
    return start;
  }

  /** @param lateMs how long ago the pod should have been deleted */
  private async evict(pod: Stored<Pod>, key: string, lateMs: number): Promise<void> {
    const startedAt = this.clock.monotonic();
    this.recorder.event(pod, 'Normal', 'TaintManagerEviction', `Marking for deletion Pod ${key}`);
    const condition: PodCondition = {
      type: 'DisruptionTarget',
      status: 'True',
      reason: 'DeletionByTaintManager',
      message: 'Taint manager: deleting due to NoExecute taint',
      observedGeneration: pod.metadata.generation,
      lastTransitionTime: formatTime(this.clock.now()),
    };
    const patch = { metadata: { uid: pod.metadata.uid }, status: { conditions: [condition] } };
    try {
      await this.client.patch(resources.pods, parseKey(key), 'strategic', patch, { subresource: 'status' });
      await this.client.delete(resources.pods, parseKey(key), { preconditions: { uid: pod.metadata.uid } });
      this.deletions.inc();
      this.deletionLatency.observe((lateMs + this.clock.monotonic() - startedAt) / 1000);
    } catch (error) {
      if (!hasReason(error, 'NotFound')) throw error;
    }
  }
}

function hasOtherNodeOrTolerations({ spec }: Stored<Pod>, old: Stored<Pod>): boolean {
  return spec?.nodeName !== old.spec?.nodeName || !deepEqualSemantic(spec?.tolerations, old.spec?.tolerations);
}

function noExecute(node: Stored<Node> | undefined): readonly DeepReadonly<Taint>[] {
  return (node?.spec?.taints ?? []).filter((taint) => taint.effect === 'NoExecute');
}
