import { type V2MetricStatus } from '#api';
import { type EventRecorder } from '#controller';
import { type Clock, errorMessage, getOrCreate, keyOf } from '#machinery';
import { type AutoscalerStatus } from './autoscaler-status';
import { type Action } from './horizontal-metrics';
import { type AutoscalerView, type ReplicaProposals } from './replica-proposals';
import { type ScaleTarget, type ScaleTargets } from './scale-targets';
import { ScalingHistory } from './scaling-history';
import { limitScaling } from './scaling-limits';

export interface Outcome {
  readonly action: Action;
  /** Set if something has failed, even if the target was scaled. Conditions and events explain it. */
  readonly failure?: unknown;
}

interface Decision {
  /** Undefined if it could not be determined. */
  readonly replicas: number | undefined;
  /** Why the replicas change, for the event. */
  readonly reason: string;
  readonly metrics?: readonly V2MetricStatus[];
  readonly failure?: Error;
}

/** Scales the targets of autoscalers, and remembers what it did for each of them. Conditions, events and texts are upstream's. */
export class Autoscaling {
  private readonly histories = new Map<string, ScalingHistory>();

  constructor(
    private readonly clock: Clock,
    private readonly recorder: EventRecorder,
    private readonly targets: ScaleTargets,
    private readonly proposals: ReplicaProposals,
  ) {}

  /** @param key of the autoscaler. Default: all of them. */
  forget(key?: string): void {
    if (key === undefined) this.histories.clear();
    else this.histories.delete(key);
  }

  /** Never rejects. */
  async run(autoscaler: AutoscalerView, status: AutoscalerStatus): Promise<Outcome> {
    let target: ScaleTarget;
    try {
      target = await this.targets.get(autoscaler.metadata?.namespace ?? '', autoscaler.spec.scaleTargetRef);
    } catch (error) {
      const cause = errorMessage(error);
      this.recorder.event(autoscaler, 'Warning', 'FailedGetScale', cause);
      const message = `the HPA controller was unable to get the target's current scale: ${cause}`;
      status.set('AbleToScale', false, 'FailedGetScale', message);
      return { action: 'none', failure: error };
    }
    const found = "the HPA controller was able to get the target's current scale";
    status.set('AbleToScale', true, 'SucceededGetScale', found);

    const current = target.scale.spec?.replicas ?? 0;
    const decision = await this.decide(autoscaler, target, current, status);
    const { replicas, metrics, failure } = decision;
    if (replicas === undefined || replicas === current) {
      status.replicas(current, replicas, metrics);
      return { action: 'none', failure };
    }
    return this.rescale(autoscaler, target, current, { ...decision, replicas }, status);
  }

  private async decide(
    autoscaler: AutoscalerView,
    { scale }: ScaleTarget,
    current: number,
    status: AutoscalerStatus,
  ): Promise<Decision> {
    const { minReplicas: min = 1, maxReplicas: max, behavior } = autoscaler.spec;
    const key = keyOf(autoscaler);
    const history = getOrCreate(this.histories, key, () => new ScalingHistory(current, this.clock.monotonic()));
    if (current === 0 && min !== 0) {
      const message = 'scaling is disabled since the replica count of the target is zero';
      status.set('ScalingActive', false, 'ScalingDisabled', message);
      return { replicas: 0, reason: '' };
    }
    if (current > max) return { replicas: max, reason: 'Current number of replicas above Spec.MaxReplicas' };
    if (current < min) return { replicas: min, reason: 'Current number of replicas below Spec.MinReplicas' };

    const {
      replicas: desired,
      metric,
      statuses: metrics,
      failure,
    } = await this.proposals.propose(autoscaler, scale, status);
    if (desired === undefined) {
      this.recorder.event(autoscaler, 'Warning', 'FailedComputeMetricsReplicas', errorMessage(failure));
      return { replicas: undefined, reason: '', metrics, failure };
    }
    const now = this.clock.monotonic();
    const { replicas, stabilization, limit } = limitScaling({ current, desired, min, max, behavior, now }, history);
    status.set('AbleToScale', true, stabilization.reason, stabilization.message);
    status.set('ScalingLimited', limit.isLimited, limit.reason, limit.message);
    const decrease = desired < current ? 'All metrics below target' : '';
    return { replicas, reason: desired > current ? `${metric} above target` : decrease, metrics, failure };
  }

  private async rescale(
    autoscaler: AutoscalerView,
    target: ScaleTarget,
    current: number,
    { replicas, reason, metrics, failure }: Decision & { readonly replicas: number },
    status: AutoscalerStatus,
  ): Promise<Outcome> {
    try {
      await this.targets.update(target, replicas);
    } catch (error) {
      const cause = errorMessage(error);
      const event = `New size: ${replicas}; reason: ${reason}; error: ${cause}`;
      this.recorder.event(autoscaler, 'Warning', 'FailedRescale', event);
      const message = `the HPA controller was unable to update the target scale: ${cause}`;
      status.set('AbleToScale', false, 'FailedUpdateScale', message);
      status.replicas(current, undefined, metrics);
      return { action: 'none', failure: error };
    }
    const message = `the HPA controller was able to update the target scale to ${replicas}`;
    status.set('AbleToScale', true, 'SucceededRescale', message);
    this.recorder.event(autoscaler, 'Normal', 'SuccessfulRescale', `New size: ${replicas}; reason: ${reason}`);
    const { behavior } = autoscaler.spec;
    if (behavior !== undefined) {
      this.histories.get(keyOf(autoscaler))?.scaled(current, replicas, behavior, this.clock.monotonic());
    }
    status.replicas(current, replicas, metrics);
    status.scaled();
    return { action: replicas > current ? 'scale_up' : 'scale_down', failure };
  }
}
