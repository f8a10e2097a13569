import { type Scale, type V2HorizontalPodAutoscaler, type V2MetricSpec, type V2MetricStatus } from '#api';
import { type EventRecorder } from '#controller';
import { type Clock, type DeepReadonly, type LabelMatcher, errorMessage, keyOf, parseLabelSelector } from '#machinery';
import { type AutoscalerStatus } from './autoscaler-status';
import { type Action, type HorizontalMetrics } from './horizontal-metrics';
import { type Evaluation, MetricError, type MetricEvaluator, type TargetPods } from './metric-evaluator';
import { type SelectedPods } from './selected-pods';
import { type SelectorOwners } from './selector-owners';
import { toleranceOf } from './tolerance';

export type AutoscalerView = DeepReadonly<V2HorizontalPodAutoscaler>;

/** What all metrics of an autoscaler together call for. */
export interface Proposal {
  /** Undefined if too many metrics have failed to decide. */
  readonly replicas: number | undefined;
  /** The metric that calls for the most replicas. */
  readonly metric: string;
  /** Undefined if no metric was read. */
  readonly statuses: readonly V2MetricStatus[] | undefined;
  /** Set if a metric has failed, even if the others suffice. */
  readonly failure?: Error;
}

interface ProposalDependencies {
  readonly clock: Clock;
  readonly recorder: EventRecorder;
  readonly metrics: HorizontalMetrics;
  readonly pods: SelectedPods;
  readonly owners: SelectorOwners;
  readonly evaluator: MetricEvaluator;
}

/** Evaluates all metrics of an autoscaler, and explains failures in conditions and events. */
export class ReplicaProposals {
  constructor(private readonly deps: ProposalDependencies) {}

  async propose(autoscaler: AutoscalerView, scale: DeepReadonly<Scale>, status: AutoscalerStatus): Promise<Proposal> {
    let target: TargetPods;
    try {
      target = this.findPods(autoscaler, scale, status);
    } catch (error) {
      return { replicas: undefined, metric: '', statuses: undefined, failure: error as Error };
    }
    const statuses: V2MetricStatus[] = [];
    const failures: MetricError[] = [];
    let [replicas, metric] = [0, ''];
    for (const spec of autoscaler.spec.metrics ?? []) {
      const result = await this.evaluate(autoscaler, spec, target);
      if (result instanceof MetricError) {
        failures.push(result);
        // Upstream keeps the place of a failed metric with an empty status.
        statuses.push({ type: '' });
        continue;
      }
      statuses.push(result.status);
      if (replicas === 0 || result.replicas > replicas) [replicas, metric] = [result.replicas, result.name];
    }
    const [first] = failures;
    if (first === undefined) {
      setActive(status, metric);
      return { replicas, metric, statuses };
    }
    const count = `${failures.length} invalid out of ${statuses.length}`;
    const failure = new Error(`invalid metrics (${count}), first error is: ${first.message}`);
    // A failed metric might call for more replicas than the others do, so only scaling up is safe.
    if (failures.length === statuses.length || replicas < target.specReplicas) {
      const message = `the HPA was unable to compute the replica count: ${first.detail}`;
      status.set('ScalingActive', false, first.reason, message);
      return { replicas: undefined, metric, statuses, failure };
    }
    setActive(status, metric);
    return { replicas, metric, statuses, failure };
  }

  private async evaluate(
    autoscaler: AutoscalerView,
    spec: DeepReadonly<V2MetricSpec>,
    target: TargetPods,
  ): Promise<Evaluation | MetricError> {
    const { clock, metrics, recorder, evaluator } = this.deps;
    const started = clock.monotonic();
    try {
      const evaluation = await evaluator.evaluate(spec, target);
      const change = evaluation.replicas - (autoscaler.status?.currentReplicas ?? 0);
      const action: Action = change === 0 ? 'none' : change > 0 ? 'scale_up' : 'scale_down';
      metrics.computed(spec.type, action, 'none', clock.monotonic() - started);
      return evaluation;
    } catch (error) {
      if (!(error instanceof MetricError)) throw error;
      const kind = error.reason === 'InvalidMetricSourceType' ? 'spec' : 'internal';
      metrics.computed(spec.type, 'none', kind, clock.monotonic() - started);
      recorder.event(autoscaler, 'Warning', error.reason, error.detail);
      return error;
    }
  }

  /** Throws if the selector is unusable, or if another autoscaler controls some of the pods as well. */
  private findPods(autoscaler: AutoscalerView, scale: DeepReadonly<Scale>, status: AutoscalerStatus): TargetPods {
    const { clock, pods: selectedPods, owners, recorder } = this.deps;
    const namespace = autoscaler.metadata?.namespace ?? '';
    const text = scale.status?.selector ?? '';
    const fail = (reason: string, message: string, explanation = message): never => {
      recorder.event(autoscaler, 'Warning', reason, message);
      status.set('ScalingActive', false, reason === 'SelectorRequired' ? 'InvalidSelector' : reason, explanation);
      throw new Error(message);
    };
    if (text === '') fail('SelectorRequired', 'selector is required', "the HPA target's scale is missing a selector");
    let selector: LabelMatcher;
    try {
      selector = parseLabelSelector(text);
    } catch (error) {
      return fail(
        'InvalidSelector',
        `couldn't convert selector into a corresponding internal selector object: ${errorMessage(error)}`,
      );
    }
    owners.set(keyOf(autoscaler), namespace, selector);
    const pods = selectedPods.list(namespace, selector);
    const keys = owners.of(
      namespace,
      pods.map(({ metadata }) => metadata?.labels),
    );
    if (keys.length > 1) {
      fail('AmbiguousSelector', `pods by selector ${text} are controlled by multiple HPAs: [${keys.join(' ')}]`);
    }
    return {
      namespace,
      selector,
      pods,
      specReplicas: scale.spec?.replicas ?? 0,
      statusReplicas: scale.status?.replicas ?? 0,
      tolerance: toleranceOf(autoscaler.spec.behavior),
      now: clock.now(),
    };
  }
}

function setActive(status: AutoscalerStatus, metric: string): void {
  const message = `the HPA was able to successfully calculate a replica count from ${metric}`;
  status.set('ScalingActive', true, 'ValidMetricFound', message);
}
