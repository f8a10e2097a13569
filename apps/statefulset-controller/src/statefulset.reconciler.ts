import { type PersistentVolumeClaim, type Pod, type StatefulSet, resources } from '#api';
import {
  type ControlledIndex,
  type ControllerDependencies,
  Expectations,
  type Informer,
  InjectDependencies,
  type Lister,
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
import { controllerOf, keyOf, labelSelectorMatcher, parseKey } from '#machinery';
import { RevisionHistory, type RevisionView, watchRevisions } from '#controller/revisions';
import { type ClaimView, isClaimName } from './claims';
import { nextSteps } from './plan';
import { PodWriter } from './pod-writer';
import { type StatusView, msUntilNextAvailable, statusOf } from './set-status';
import { type Situation, type Step } from './situation';
import { type PodView, type SetView, desiredReplicas, ordinalOf, parseOrdinal, revisionOf } from './stateful-set';

/** How often to check whether the caches show the last writes. Usually their events trigger `reconcile` earlier. */
const recheckMs = 1000;

/** Creates, replaces and deletes the pods of a StatefulSet in the order of their ordinals. */
@Reconciler({ name: 'statefulset', workers: 5 })
export class StatefulSetReconciler implements Reconciler {
  /** Writes of pods, by the key of their set. */
  private readonly podWrites: Expectations;
  private readonly statusWrites: Expectations;
  private readonly writer: PodWriter;
  private readonly limiter: PassLimiter;
  private readonly skipped: ReturnType<typeof staleSyncSkips>;
  private history!: RevisionHistory<StatefulSet>;
  private sets!: Informer<StatefulSet>;
  private pods!: Informer<Pod>;
  private podsByController!: ControlledIndex<Pod>;
  private claims!: Lister<PersistentVolumeClaim>;

  constructor(@InjectDependencies() private readonly deps: ControllerDependencies) {
    this.podWrites = new Expectations(deps.clock);
    this.statusWrites = new Expectations(deps.clock);
    this.writer = new PodWriter(deps.client, deps.recorder('statefulset-controller'), this.podWrites);
    this.limiter = new PassLimiter(deps.clock);
    this.skipped = staleSyncSkips(deps.metrics, 'StatefulSet');
  }

  watch(watches: Watches): void {
    this.sets = watches.primary(resources.statefulSets);
    this.pods = watches.owned(resources.pods, resources.statefulSets);
    this.podsByController = indexByController(this.pods);
    watches.mapped(resources.pods, (pod) => (controllerOf(pod) === undefined ? this.adopterOf(pod) : []));
    // A pod may wait until its former claim is deleted.
    this.claims = watches.handler(resources.persistentVolumeClaims, {
      onDelete: (claim) => this.usersOf(claim).forEach((key) => watches.queue.add(key)),
    }).lister;
    this.history = new RevisionHistory({
      client: this.deps.client,
      ownerResource: resources.statefulSets,
      revisions: indexByController(watchRevisions(watches, resources.statefulSets)),
      hashLabel: 'controller.kubernetes.io/hash',
    });
  }

  async reconcile(key: string): Promise<ReconcileResult | void> {
    const { namespace, name } = parseKey(key);
    const set = this.sets.lister.get(namespace, name);
    if (set === undefined) {
      this.podWrites.forget(key);
      this.statusWrites.forget(key);
      this.limiter.forget(key);
      return;
    }
    if (!this.isCaughtUp(key, set)) return { requeueAfterMs: recheckMs };
    // With the policy OrderedReady, pods change one after another, and waiting would delay each of them.
    const isUrgent =
      set.spec?.podManagementPolicy !== 'Parallel' || set.status?.observedGeneration !== set.metadata?.generation;
    const restMs = this.limiter.restBefore(key, desiredReplicas(set), isUrgent);
    if (restMs > 0) return { requeueAfterMs: restMs };
    const pods = new Map((await this.claimPods(set)).map((pod) => [ordinalOf(set, pod) ?? 0, pod]));
    return set.metadata?.deletionTimestamp === undefined ? this.advance(set, pods) : this.observe(set, pods);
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
    return { set, pods, current, update, claim, now: this.deps.clock.now() };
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
    const written = await writeStatus<StatefulSet>(this.deps.client, resources.statefulSets, set, status);
    this.statusWrites.wrote(keyOf(set), written.metadata?.resourceVersion);
  }

  /** Whether the caches show all writes for the set. Older ones could lead to a pod with the wrong revision. */
  private isCaughtUp(key: string, { metadata }: SetView): boolean {
    let remaining: Set<string | undefined> | undefined;
    const isGone = (uid: string): boolean => {
      remaining ??= new Set(
        this.podsByController
          .controlledBy(metadata?.uid ?? '')
          .filter((pod) => pod.metadata?.deletionTimestamp === undefined)
          .map((pod) => pod.metadata?.uid),
      );
      return !remaining.has(uid);
    };
    const hasPods = this.podWrites.satisfied(key, { revision: this.pods.revision(), isGone });
    const isCaughtUp =
      hasPods && this.statusWrites.satisfied(key, { revision: this.sets.revision(), isGone: () => true });
    if (!isCaughtUp) this.skipped(hasPods ? resources.statefulSets : resources.pods);
    return isCaughtUp;
  }

  private claimPods(set: SetView): Promise<PodView[]> {
    const selector = labelSelectorMatcher(set.spec?.selector);
    const { uid = '', namespace = '' } = set.metadata ?? {};
    return adoptOrRelease<Pod, StatefulSet>({
      client: this.deps.client,
      owner: set,
      ownerResource: resources.statefulSets,
      resource: resources.pods,
      candidates: [...this.podsByController.controlledBy(uid), ...this.podsByController.orphans(namespace)],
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
