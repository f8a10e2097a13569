import { type PersistentVolumeClaim, type Pod, type StatefulSet, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type ControlledIndex,
  type EventRecorder,
  Expectations,
  type Informer,
  InjectClient,
  InjectClock,
  InjectControlled,
  type Lister,
  InjectInformer,
  InjectLister,
  InjectRecorder,
  InjectRegistry,
  InjectWatches,
  PassLimiter,
  type ReconcileResult,
  Reconciler,
  type Watches,
  adoptOrRelease,
  indexByController,
  slowStart,
  staleSyncSkips,
  writeStatus,
} from '#controller';
import { type Clock, type Stored, controllerOf, keyOf, labelSelectorMatcher } from '#machinery';
import { RevisionHistory, type RevisionView, watchRevisions } from '#controller/revisions';
import { type Registry } from '#telemetry';
import { type ClaimView, isClaimName } from './claims';
import { nextSteps } from './plan';
import { PodWriter } from './pod-writer';
import { type StatusView, msUntilNextAvailable, statusOf } from './set-status';
import { type Situation, type Step } from './situation';
import { type PodView, type SetView, desiredReplicas, ordinalOf, parseOrdinal, revisionOf } from './stateful-set';

/** How often to check whether the caches show the last writes. Usually their events trigger `reconcile` earlier. */
const recheckMs = 1000;

/** Creates, replaces and deletes the pods of a StatefulSet in the order of their ordinals. */
@Reconciler({ for: resources.statefulSets, owns: [resources.pods], workers: 5 })
export class StatefulSetReconciler implements Reconciler<StatefulSet> {
  /** Writes of pods, by the key of their set. */
  private readonly podWrites: Expectations;
  private readonly statusWrites: Expectations;
  private readonly writer: PodWriter;
  private readonly limiter: PassLimiter;
  private readonly skipped: ReturnType<typeof staleSyncSkips>;
  private readonly history: RevisionHistory<StatefulSet>;

  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('statefulset-controller') recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectControlled(resources.pods) private readonly pods: ControlledIndex<Pod>,
    @InjectInformer(resources.statefulSets) private readonly sets: Informer<StatefulSet>,
    @InjectLister(resources.persistentVolumeClaims) private readonly claims: Lister<PersistentVolumeClaim>,
    @InjectRegistry() registry: Registry,
    @InjectWatches() watches: Watches,
  ) {
    this.podWrites = new Expectations(clock);
    this.statusWrites = new Expectations(clock);
    this.writer = new PodWriter(client, recorder, this.podWrites);
    this.limiter = new PassLimiter(clock);
    this.skipped = staleSyncSkips(registry, 'StatefulSet');
    watches.mapped(resources.pods, (pod) => (controllerOf(pod) === undefined ? this.adopterOf(pod) : []));
    // A pod may wait until its former claim is deleted.
    watches.handler(resources.persistentVolumeClaims, {
      onDelete: (claim) => this.usersOf(claim).forEach((key) => watches.queue.add(key)),
    });
    this.history = new RevisionHistory({
      client,
      ownerResource: resources.statefulSets,
      revisions: indexByController(watchRevisions(watches, resources.statefulSets)),
      hashLabel: 'controller.kubernetes.io/hash',
    });
  }

  async reconcile(set: Stored<StatefulSet>): Promise<ReconcileResult | void> {
    const key = keyOf(set);
    if (!this.isCaughtUp(key, set)) return { requeueAfterMs: recheckMs };
    // With the policy OrderedReady, pods change one after another, and waiting would delay each of them.
    const isUrgent =
      set.spec?.podManagementPolicy !== 'Parallel' || set.status?.observedGeneration !== set.metadata.generation;
    const restMs = this.limiter.restBefore(key, desiredReplicas(set), isUrgent);
    if (restMs > 0) return { requeueAfterMs: restMs };
    const pods = new Map((await this.claimPods(set)).map((pod) => [ordinalOf(set, pod) ?? 0, pod]));
    return set.metadata.deletionTimestamp === undefined ? this.advance(set, pods) : this.observe(set, pods);
  }

  gone(key: string): void {
    this.podWrites.forget(key);
    this.statusWrites.forget(key);
    this.limiter.forget(key);
  }

  /** Takes the next steps, and writes the status even if one of them fails. */
  private async advance(set: SetView, pods: ReadonlyMap<number, PodView>): Promise<ReconcileResult | void> {
    const revisions = await this.history.of(set);
    const { revision: update, collisionCount } = await this.history.ensure(set, revisions);
    const current = revisions.find(({ metadata }) => metadata?.name === set.status?.currentRevision) ?? update;
    const situation = this.situationOf(set, pods, current, update);
    const steps = nextSteps(situation);
    const deleted = new Set(steps.flat().flatMap((step) => (step.type === 'delete' ? [step.pod] : [])));
    try {
      await this.execute(set, steps);
    } finally {
      await this.writeStatus(set, { ...statusOf(situation, deleted), collisionCount });
    }
    const inUse = new Set([current.metadata?.name, update.metadata?.name, ...[...pods.values()].map(revisionOf)]);
    await this.history.truncate(set, revisions, ({ metadata }) => inUse.has(metadata?.name));
    const waitMs = msUntilNextAvailable(situation);
    return waitMs === undefined ? undefined : { requeueAfterMs: waitMs };
  }

  /** Counts the pods of a set that is being deleted. The garbage collector deletes them. */
  private async observe(set: SetView, pods: ReadonlyMap<number, PodView>): Promise<void> {
    const named = (name: string | undefined): RevisionView => ({ metadata: { name }, revision: 0 });
    const { currentRevision, updateRevision } = set.status ?? {};
    const situation = this.situationOf(set, pods, named(currentRevision), named(updateRevision));
    await this.writeStatus(set, { ...set.status, ...statusOf(situation, new Set()) });
  }

  private situationOf(
    set: SetView,
    pods: ReadonlyMap<number, PodView>,
    current: RevisionView,
    update: RevisionView,
  ): Situation {
    const claim = (name: string): ClaimView | undefined => this.claims.get(set.metadata?.namespace ?? '', name);
    return { set, pods, current, update, claim, now: this.clock.now() };
  }

  /** Rejects with the first error, after which no further phase begins. */
  private async execute(set: SetView, phases: readonly (readonly Step[])[]): Promise<void> {
    for (const steps of phases) {
      const { error } = await slowStart(steps.length, (index) => this.writer.execute(set, steps[index]!));
      if (error !== undefined) throw error instanceof Error ? error : new Error('a step failed', { cause: error });
    }
  }

  private async writeStatus(set: SetView, status: StatusView): Promise<void> {
    if (isSameStatus(set.status, status)) return;
    const written = await writeStatus<StatefulSet>(this.client, resources.statefulSets, set, status);
    this.statusWrites.wrote(keyOf(set), written.metadata?.resourceVersion);
  }

  /** Whether the caches show all writes for the set. Older ones could lead to a pod with the wrong revision. */
  private isCaughtUp(key: string, set: SetView): boolean {
    const hasPods = this.podWrites.satisfied(key, this.pods.viewOf(set));
    const isCaughtUp = hasPods && this.statusWrites.satisfied(key, { revision: this.sets.revision() });
    if (!isCaughtUp) this.skipped(hasPods ? resources.statefulSets : resources.pods);
    return isCaughtUp;
  }

  private claimPods(set: SetView): Promise<PodView[]> {
    const selector = labelSelectorMatcher(set.spec?.selector);
    return adoptOrRelease<Pod, StatefulSet>({
      client: this.client,
      owner: set,
      ownerResource: resources.statefulSets,
      resource: resources.pods,
      candidates: this.pods.candidatesOf(set),
      matches: (pod) => selector.matches(pod.metadata?.labels) && ordinalOf(set, pod) !== undefined,
    });
  }

  /** The set that may adopt an orphan: its selector matches, and it gives this name to its pods. */
  private adopterOf({ metadata }: PodView): string[] {
    const { namespace = '', name = '', labels } = metadata ?? {};
    const set = this.sets.lister.get(namespace, parseOrdinal(name)?.prefix ?? '');
    return set !== undefined && labelSelectorMatcher(set.spec?.selector).matches(labels) ? [keyOf(set)] : [];
  }

  private usersOf({ metadata }: ClaimView): string[] {
    const { namespace = '', name = '' } = metadata ?? {};
    return this.sets.lister
      .list(namespace)
      .filter((set) => isClaimName(set, name))
      .map(keyOf);
  }
}

const comparedFields = [
  'observedGeneration',
  'replicas',
  'readyReplicas',
  'availableReplicas',
  'currentReplicas',
  'updatedReplicas',
  'currentRevision',
  'updateRevision',
  'collisionCount',
] as const;

/** The API omits counts of zero. */
function isSameStatus(a: StatusView | undefined, b: StatusView): boolean {
  return comparedFields.every((field) => (a?.[field] ?? 0) === (b[field] ?? 0));
}
