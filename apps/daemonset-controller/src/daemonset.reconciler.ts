import { type DaemonSet, type Node, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type ControlledIndex,
  type EventRecorder,
  type Lister,
  Expectations,
  InjectClient,
  InjectClock,
  InjectControlled,
  InjectLister,
  InjectRecorder,
  InjectRegistry,
  InjectWatches,
  PassLimiter,
  PodControl,
  type ReconcileResult,
  Reconciler,
  type Watches,
  adoptOrRelease,
  indexByController,
  staleSyncSkips,
  writeStatus,
} from '#controller';
import {
  type Clock,
  type DeepReadonly,
  getOrCreate,
  type KubernetesObject,
  type Stored,
  controllerOf,
  keyOf,
  labelSelectorMatcher,
} from '#machinery';
import { isPodTerminal } from '#pods';
import { RevisionHistory, type RevisionView, watchRevisions } from '#controller/revisions';
import { type Registry } from '#telemetry';
import { type DaemonNode, daemonNodes } from './daemon-nodes';
import { type PodView, type SetView, daemonPod, hashLabel, updatedPods } from './daemon-pod';
import { countNodes, isSameStatus } from './daemonset-status';
import { FailureBackoff } from './failure-backoff';
import { hashOf, mergeRevisions } from './merge-revisions';
import { type PlacementRule, placementRule } from './placement';
import { type PodChanges, type SetRules, changesOn } from './pod-changes';
import { allowsSurge, isRollingUpdate, rollingUpdate } from './rolling-update';

/** Maximum number of pods created, and of pods deleted, by one `reconcile`, as upstream. */
const burst = 250;
/** How often to check whether the cache shows the last writes. Usually its events trigger `reconcile` earlier. */
const recheckMs = 1000;

/** Keeps one pod of a DaemonSet on each eligible node. */
@Reconciler({ for: resources.daemonSets, owns: [resources.pods] })
export class DaemonSetReconciler implements Reconciler<DaemonSet> {
  private readonly expectations: Expectations;
  private readonly podControl: PodControl;
  private readonly backoff: FailureBackoff;
  private readonly limiter: PassLimiter;
  private readonly skipped: ReturnType<typeof staleSyncSkips>;
  private readonly rules = new WeakMap<SetView, PlacementRule>();
  private readonly history: RevisionHistory<DaemonSet>;

  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('daemonset-controller') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectControlled(resources.pods) private readonly pods: ControlledIndex<Pod>,
    @InjectLister(resources.daemonSets) private readonly sets: Lister<DaemonSet>,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectRegistry() registry: Registry,
    @InjectWatches() watches: Watches,
  ) {
    this.expectations = new Expectations(clock);
    this.podControl = new PodControl({ client, recorder, expectations: this.expectations });
    this.backoff = new FailureBackoff(clock);
    this.limiter = new PassLimiter(clock);
    this.skipped = staleSyncSkips(registry, 'DaemonSet');
    watches.mapped(resources.nodes, (node, old) => this.setsAffectedBy(node, old));
    this.history = new RevisionHistory<DaemonSet>({
      client,
      ownerResource: resources.daemonSets,
      revisions: indexByController(watchRevisions(watches, resources.daemonSets)),
      hashLabel,
      isUseCounted: true,
    });
    // Any set whose selector matches may adopt an orphan.
    watches.mapped(resources.pods, (pod) => this.adoptersOf(pod));
    watches.mapped(resources.controllerRevisions, (revision) => this.adoptersOf(revision));
  }

  async reconcile(set: Stored<DaemonSet>): Promise<ReconcileResult | void> {
    const key = keyOf(set);
    // The garbage collector deletes or orphans its pods and revisions.
    if (set.metadata.deletionTimestamp !== undefined) return;

    const isSpecChanged = set.status?.observedGeneration !== set.metadata.generation;
    const restMs = this.limiter.restBefore(key, set.status?.desiredNumberScheduled ?? 0, isSpecChanged);
    if (restMs > 0) return { requeueAfterMs: restMs };

    const recorded = await this.history.of(set);
    const { revision, collisionCount } = await this.history.ensure(set, recorded);
    const hash = hashOf(revision);
    const isCaughtUp = this.expectations.satisfied(key, this.pods.viewOf(set));
    if (!isCaughtUp) this.skipped(resources.pods);
    const pods = await this.claimPods(set);
    const revisions = await mergeRevisions(this.client, revision, recorded, pods);
    const nodes = daemonNodes(this.nodes.list(), pods, this.placementOf(set));
    const delays = this.failureDelays(set, nodes);
    const rules: SetRules = {
      allowsSurge: allowsSurge(set.spec?.updateStrategy),
      minReadySeconds: set.spec?.minReadySeconds ?? 0,
      isUpdated: updatedPods(set, hash),
      isBackingOff: (node) => delays.has(node),
      now: this.clock.now(),
    };

    let error: Error | undefined;
    if (isCaughtUp) {
      error = await this.apply(set, hash, this.nextChanges(set, nodes, rules));
      if (error === undefined) await this.truncateHistory(set, revisions, revision, pods);
    }
    const { counts, recheckInMs } = countNodes(nodes, rules);
    const { observedGeneration } = isCaughtUp ? { observedGeneration: set.metadata.generation } : { ...set.status };
    const status = { ...set.status, ...counts, observedGeneration, ...(collisionCount > 0 ? { collisionCount } : {}) };
    if (!isSameStatus(set.status, status)) {
      await writeStatus<DaemonSet>(this.client, resources.daemonSets, set, status);
    }
    if (error !== undefined) throw error;

    const waits = [...delays.values(), ...(recheckInMs === undefined ? [] : [recheckInMs])];
    if (!isCaughtUp) waits.push(recheckMs);
    return waits.length === 0 ? undefined : { requeueAfterMs: Math.min(...waits) };
  }

  gone(key: string): void {
    this.expectations.forget(key);
    this.limiter.forget(key);
  }

  /** Missing and surplus pods come first. The update continues when the cache shows the result. */
  private nextChanges(set: SetView, nodes: readonly DaemonNode[], rules: SetRules): PodChanges {
    const create: string[] = [];
    const surplus: PodView[] = [];
    for (const node of nodes) {
      const changes = changesOn(node, rules);
      create.push(...changes.create);
      surplus.push(...changes.delete);
      if (node.mayStay) this.reportEndedPods(set, node.name, changes.delete.filter(isPodTerminal));
    }
    const strategy = set.spec?.updateStrategy;
    const isSettled = create.length === 0 && surplus.length === 0;
    return isSettled && isRollingUpdate(strategy) ? rollingUpdate(nodes, strategy, rules) : { create, delete: surplus };
  }

  private reportEndedPods(set: SetView, node: string, ended: readonly PodView[]): void {
    for (const pod of ended) {
      if (pod.status?.phase === 'Failed') {
        const message = `Found failed daemon pod ${keyOf(pod)} on node ${node}, will try to kill it`;
        this.recorder.event(set, 'Warning', 'FailedDaemonPod', message);
      } else {
        const message = `Found succeeded daemon pod ${keyOf(pod)} on node ${node}, will try to delete it`;
        this.recorder.event(set, 'Normal', 'SucceededDaemonPod', message);
      }
    }
    if (ended.some(({ status }) => status?.phase === 'Failed')) this.backoff.replaced(backoffKey(set, node));
  }

  private async apply(set: SetView, hash: string, changes: PodChanges): Promise<Error | undefined> {
    const created = changes.create.slice(0, burst).map((node) => daemonPod(set, hash, node));
    const createError = await this.podControl.create(set, created);
    const deleteError = await this.podControl.delete(set, changes.delete.slice(0, burst));
    return createError ?? deleteError;
  }

  private async truncateHistory(
    set: SetView,
    revisions: readonly RevisionView[],
    current: RevisionView,
    pods: readonly PodView[],
  ): Promise<void> {
    const hashes = new Set(pods.map(({ metadata }) => metadata?.labels?.[hashLabel]));
    const old = revisions.filter(({ metadata }) => metadata?.name !== current.metadata?.name);
    await this.history.truncate(set, old, ({ metadata }) => hashes.has(metadata?.labels?.[hashLabel]));
  }

  /** Milliseconds until failed pods may be replaced, by node. */
  private failureDelays(set: SetView, nodes: readonly DaemonNode[]): Map<string, number> {
    const delays = new Map<string, number>();
    for (const { name, pods } of nodes) {
      if (!pods.some(({ status }) => status?.phase === 'Failed')) continue;
      const delay = this.backoff.remaining(backoffKey(set, name));
      if (delay > 0) delays.set(name, delay);
    }
    return delays;
  }

  private claimPods(set: SetView): Promise<PodView[]> {
    const selector = labelSelectorMatcher(set.spec?.selector);
    return adoptOrRelease<Pod, DaemonSet>({
      client: this.client,
      owner: set,
      ownerResource: resources.daemonSets,
      resource: resources.pods,
      candidates: this.pods.candidatesOf(set),
      matches: ({ metadata }) => selector.matches(metadata?.labels),
    });
  }

  private adoptersOf(object: DeepReadonly<KubernetesObject>): string[] {
    if (controllerOf(object) !== undefined) return [];
    return this.sets
      .list(object.metadata?.namespace)
      .filter(({ spec }) => labelSelectorMatcher(spec?.selector).matches(object.metadata?.labels))
      .map(keyOf);
  }

  /** Sets for which the node is eligible or, after an update of the node, for which that has changed. */
  private setsAffectedBy(node: Stored<Node>, old: Stored<Node> | undefined): string[] {
    const isAffected = (set: SetView): boolean => {
      const place = this.placementOf(set);
      const { shouldRun, mayStay } = place(node);
      const before = old === undefined ? { shouldRun: false, mayStay: false } : place(old);
      return shouldRun !== before.shouldRun || mayStay !== before.mayStay;
    };
    return this.sets.list().filter(isAffected).map(keyOf);
  }

  private placementOf(set: SetView): PlacementRule {
    return getOrCreate(this.rules, set, () => placementRule(set));
  }
}

/** Failures count by node and by version of the spec. */
function backoffKey({ metadata, status }: SetView, node: string): string {
  return `${metadata?.uid}/${status?.observedGeneration ?? 0}/${node}`;
}
