import { type Pod, resources } from '#api';
import {
  type ControlledIndex,
  type ControllerDependencies,
  controllerReference,
  type Lister,
  Expectations,
  PassLimiter,
  PodControl,
  type ReconcileResult,
  type Reconciler,
  type Watches,
  adoptOrRelease,
  indexByController,
} from '#controller';
import { type DeepReadonly, type Stored, controllerOf, keyOf } from '#machinery';
import { isPodActive, isPodTerminal, isPodTerminating, podFromTemplate, podsToDelete } from '#pods';
import { type ReplicaKind, type ReplicaOwner } from './replica-kind';
import { ReplicaMetrics } from './replica-metrics';
import { replicaStatus, writeReplicaStatus } from './replica-status';

/** Maximum number of pods created or deleted by one `reconcile`, as upstream. */
const burstReplicas = 500;

/** How often to check whether the cache shows the last writes. Usually its events trigger `reconcile` earlier. */
const recheckMs = 1000;

/** Creates and deletes pods to match `spec.replicas`. */
export abstract class ReplicaReconciler<T extends ReplicaOwner> implements Reconciler<T> {
  private readonly expectations: Expectations;
  private readonly podControl: PodControl;
  private readonly limiter: PassLimiter;
  private readonly metrics: ReplicaMetrics;
  private readonly owners: Lister<T>;
  private readonly pods: ControlledIndex<Pod>;

  constructor(
    private readonly kind: ReplicaKind<T>,
    private readonly deps: ControllerDependencies,
    watches: Watches,
  ) {
    this.expectations = new Expectations(deps.clock);
    this.limiter = new PassLimiter(deps.clock);
    this.metrics = new ReplicaMetrics(deps.metrics);
    this.podControl = new PodControl({
      client: deps.client,
      recorder: deps.recorder(kind.component),
      expectations: this.expectations,
    });
    this.owners = deps.informers.informer(kind.resource).lister;
    this.pods = indexByController(deps.informers.informer(resources.pods));
    // Any set whose selector matches may adopt an orphan, including a pod that has just lost its controller.
    watches.mapped(resources.pods, (pod) => (controllerOf(pod) === undefined ? this.matchingOwners(pod) : []));
  }

  gone(key: string): void {
    this.expectations.forget(key);
    this.limiter.forget(key);
  }

  async reconcile(owner: Stored<T>): Promise<ReconcileResult | void> {
    const key = keyOf(owner);
    const isSpecChanged = owner.status?.observedGeneration !== owner.metadata.generation;
    const restMs = this.limiter.restBefore(key, owner.spec?.replicas ?? 1, isSpecChanged);
    if (restMs > 0) return { requeueAfterMs: restMs };
    const isCaughtUp = this.expectations.satisfied(key, this.pods.viewOf(owner, isPodActive));
    if (!isCaughtUp) this.metrics.skipped(resources.pods);
    const claimed = await this.claim(owner);
    const active = claimed.filter(isPodActive);

    const error =
      isCaughtUp && owner.metadata.deletionTimestamp === undefined
        ? await this.manageReplicas(owner, active)
        : undefined;

    const { status, recheckInMs } = replicaStatus({
      owner,
      active,
      terminating: this.kind.hasTerminatingReplicas ? claimed.filter(isPodTerminating).length : undefined,
      error,
      now: this.deps.clock.now(),
    });
    await writeReplicaStatus(this.deps.client, this.kind.resource, owner, status);
    if (error !== undefined) throw error;

    const waits = [isCaughtUp ? 0 : recheckMs, recheckInMs ?? 0].filter((wait) => wait > 0);
    return waits.length === 0 ? undefined : { requeueAfterMs: Math.min(...waits) };
  }

  /**
   * Creates or deletes pods to match `spec.replicas`.
   * @returns the error, which the caller reports in the status before it throws it
   */
  private async manageReplicas(owner: Stored<T>, active: readonly DeepReadonly<Pod>[]): Promise<Error | undefined> {
    const missing = (owner.spec?.replicas ?? 1) - active.length;
    if (missing > 0) {
      const pod = podFromTemplate(owner.spec?.template, owner, controllerReference(this.kind.resource, owner));
      const pods = Array.from({ length: Math.min(missing, burstReplicas) }, () => pod);
      return this.podControl.create(owner, pods);
    }
    if (missing === 0) return undefined;
    const now = this.deps.clock.now();
    const surplus = podsToDelete(active, Math.min(-missing, burstReplicas), { related: this.relatedPods(owner), now });
    this.metrics.chosen(active, surplus, now);
    return this.podControl.delete(owner, surplus);
  }

  private claim(owner: Stored<T>): Promise<DeepReadonly<Pod>[]> {
    const selector = this.kind.selector(owner);
    return adoptOrRelease<Pod, T>({
      client: this.deps.client,
      owner,
      ownerResource: this.kind.resource,
      resource: resources.pods,
      // Orphans that have terminated are not adopted.
      candidates: this.pods.candidatesOf(owner).filter((pod) => !isPodTerminal(pod) || controllerOf(pod) !== undefined),
      matches: ({ metadata }) => selector.matches(metadata?.labels),
    });
  }

  /** Pods of all sets with the same controller, since pods of all revisions of a Deployment should spread over nodes. */
  private relatedPods(owner: Stored<T>): readonly DeepReadonly<Pod>[] {
    const controller = controllerOf(owner)?.uid;
    const siblings =
      controller === undefined
        ? [owner]
        : this.owners.list(owner.metadata.namespace).filter((other) => controllerOf(other)?.uid === controller);
    return siblings.flatMap((sibling) => this.pods.controlledBy(sibling));
  }

  private matchingOwners(pod: DeepReadonly<Pod>): string[] {
    const { namespace = '', labels } = pod.metadata ?? {};
    return this.owners
      .list(namespace)
      .filter((owner) => this.kind.selector(owner).matches(labels))
      .map(keyOf);
  }
}
