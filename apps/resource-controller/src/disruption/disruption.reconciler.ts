import { type Pod, type PodDisruptionBudget, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  InjectClient,
  InjectClock,
  type Lister,
  type ReconcileResult,
  InjectLister,
  InjectRecorder,
  InjectWatches,
  Reconciler,
  type Watches,
} from '#controller';
import {
  type Clock,
  goSelector,
  type Stored,
  controllerOf,
  errorMessage,
  hasReason,
  keyOf,
  labelSelectorMatcher,
  scaledValue,
} from '#machinery';
import { disruptionsOf, type Expectation, failedStatus, nextStatus } from './budget-status';
import { WorkloadScales } from './workload-scales';

type Budget = Stored<PodDisruptionBudget>;
type ReadonlyPod = Stored<Pod>;

/** Computes the status of PodDisruptionBudgets, by which the eviction API allows or refuses disruptions. */
@Reconciler({ for: resources.podDisruptionBudgets, name: 'disruption' })
export class DisruptionReconciler implements Reconciler<PodDisruptionBudget> {
  private readonly scales: WorkloadScales;
  private term?: AbortSignal;

  constructor(
    @InjectClient('disruption-controller') private readonly client: ObjectClient,
    @InjectRecorder('controllermanager', 'disruption-controller') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectLister(resources.podDisruptionBudgets) private readonly budgets: Lister<PodDisruptionBudget>,
    @InjectLister(resources.pods) private readonly pods: Lister<Pod>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.pods, (pod, old) => {
      const budgets = this.budgetsOf(pod);
      this.reportOverlap(pod, budgets);
      return [...budgets, ...(old === undefined ? [] : this.budgetsOf(old))].map(keyOf);
    });
    this.scales = new WorkloadScales(this.client, watches, (namespace) => this.budgets.list(namespace).map(keyOf));
  }

  lead(signal: AbortSignal): void {
    this.term = signal;
  }

  async reconcile(budget: Stored<PodDisruptionBudget>): Promise<ReconcileResult | void> {
    try {
      return await this.update(budget);
    } catch (error) {
      if (hasReason(error, 'Conflict', 'NotFound')) throw error;
      // The previous count may be outdated, so no evictions are allowed.
      const message = errorMessage(error);
      await this.write(budget, failedStatus(budget, message, this.clock.now()));
    }
  }

  private async update(budget: Budget): Promise<ReconcileResult | void> {
    const { namespace = '' } = budget.metadata;
    const matcher = labelSelectorMatcher(budget.spec?.selector);
    const pods = this.pods.list(namespace).filter(({ metadata }) => matcher.matches(metadata.labels ?? {}));
    if (pods.length === 0) this.recorder.event(budget, 'Normal', 'NoPods', 'No matching pods found');
    const expectation = await this.expectationOf(budget, pods);
    const now = this.clock.now();
    const { pending, overdue, recheckAfterMs } = disruptionsOf(budget, pods, now);
    for (const pod of overdue) {
      // Upstream's message has the namespace twice.
      const message = `Pod was expected by PDB ${namespace}/${namespace} to be deleted but it wasn't`;
      this.recorder.event(pod, 'Warning', 'NotDeleted', message);
    }
    await this.write(budget, nextStatus(budget, pods, expectation, pending, now));
    // A millisecond later the deletion is overdue.
    return recheckAfterMs === undefined ? undefined : { requeueAfterMs: recheckAfterMs + 1 };
  }

  private async write(budget: Budget, status: PodDisruptionBudget['status']): Promise<void> {
    if (status === undefined) return;
    await this.client.update(resources.podDisruptionBudgets, { ...budget, status }, { subresource: 'status' });
  }

  private async expectationOf(budget: Budget, pods: readonly ReadonlyPod[]): Promise<Expectation> {
    const { maxUnavailable, minAvailable } = budget.spec ?? {};
    if (maxUnavailable === undefined && typeof minAvailable === 'number')
      return { expectedPods: pods.length, desiredHealthy: minAvailable };
    if (maxUnavailable === undefined && minAvailable === undefined) return { expectedPods: 0, desiredHealthy: 0 };
    try {
      const expectedPods = await this.expectedScale(budget, pods);
      const desiredHealthy =
        maxUnavailable === undefined
          ? scaledValue(minAvailable ?? 0, expectedPods, 'up')
          : Math.max(0, expectedPods - scaledValue(maxUnavailable, expectedPods, 'up'));
      return { expectedPods, desiredHealthy };
    } catch (error) {
      const message = `Failed to calculate the number of expected pods: ${errorMessage(error)}`;
      this.recorder.event(budget, 'Warning', 'CalculateExpectedPodCountFailed', message);
      throw error;
    }
  }

  /** The sum of the scales of all controllers of the pods. */
  private async expectedScale(budget: Budget, pods: readonly ReadonlyPod[]): Promise<number> {
    const scales = new Map<string, number>();
    const known = new Set<string>();
    let hasUnmanaged = false;
    for (const pod of pods) {
      const controller = controllerOf(pod);
      if (controller === undefined) hasUnmanaged = true;
      if (controller === undefined || known.has(controller.uid)) continue;
      known.add(controller.uid);
      const scale = await this.scales.find(controller, pod.metadata.namespace ?? '');
      if (scale === undefined) throw new Error(`found no controllers for pod "${pod.metadata.name}"`);
      scales.set(scale.uid, scale.replicas);
    }
    if (hasUnmanaged) {
      const message = `Pods selected by this PodDisruptionBudget (selector: ${goSelector(budget.spec?.selector)}) were found to be unmanaged. As a result, the status of the PDB cannot be calculated correctly, which may result in undefined behavior. To account for these pods please set ".spec.minAvailable" field of the PDB to an integer value.`;
      this.recorder.event(budget, 'Warning', 'UnmanagedPods', message);
    }
    return [...scales.values()].reduce((sum, replicas) => sum + replicas, 0);
  }

  /** The leader reports each change of a pod with several budgets, which the eviction API refuses to evict. */
  private reportOverlap(pod: ReadonlyPod, budgets: readonly Budget[]): void {
    if (budgets.length < 2 || this.term?.aborted !== false) return;
    const { namespace, name } = pod.metadata;
    const first = budgets.map(({ metadata }) => metadata.name).sort()[0];
    const message = `Pod "${namespace}"/"${name}" matches multiple PodDisruptionBudgets.  Chose "${first}" arbitrarily.`;
    this.recorder.event(pod, 'Warning', 'MultiplePodDisruptionBudgets', message);
  }

  private budgetsOf({ metadata }: ReadonlyPod): Budget[] {
    return this.budgets
      .list(metadata.namespace ?? '')
      .filter(({ spec }) => labelSelectorMatcher(spec?.selector).matches(metadata.labels ?? {}));
  }
}
