import { type V2HorizontalPodAutoscalerBehavior } from '#api';
import { type DeepReadonly } from '#machinery';
import { type Rules, type ScalingHistory } from './scaling-history';

/** Upstream's `--horizontal-pod-autoscaler-downscale-stabilization`. */
const downscaleStabilizationSeconds = 300;

export interface ScalingRequest {
  readonly current: number;
  /** What the metrics call for. */
  readonly desired: number;
  readonly min: number;
  readonly max: number;
  readonly behavior?: DeepReadonly<V2HorizontalPodAutoscalerBehavior>;
  /** Monotonic milliseconds. */
  readonly now: number;
}

/** Why the replicas are what they are, for a condition. */
interface Explanation {
  readonly reason: string;
  readonly message: string;
}

export interface ScalingDecision {
  readonly replicas: number;
  /** For the condition `AbleToScale`. */
  readonly stabilization: Explanation;
  /** For the condition `ScalingLimited`. */
  readonly limit: Explanation & { readonly isLimited: boolean };
}

const explanations = {
  ReadyForNewScale: 'recommended size matches current size',
  ScaleUpStabilized: 'recent recommendations were lower than current one, applying the lowest recent recommendation',
  ScaleDownStabilized:
    'recent recommendations were higher than current one, applying the highest recent recommendation',
  DesiredWithinRange: 'the desired count is within the acceptable range',
  TooFewReplicas: 'the desired replica count is less than the minimum replica count',
  TooManyReplicas: 'the desired replica count is more than the maximum replica count',
  ScaleUpLimit: 'the desired replica count is increasing faster than the maximum scale rate',
  ScaleDownLimit: 'the desired replica count is decreasing faster than the maximum scale rate',
};

interface Limited {
  readonly replicas: number;
  readonly reason: keyof typeof explanations;
}

/** Applies stabilization windows, scaling policies, and the minimum and maximum. Adds the request to the history. */
export function limitScaling(request: ScalingRequest, history: ScalingHistory): ScalingDecision {
  const { desired } = request;
  const stable = stabilize(request, history);
  const isScaleUp = request.behavior !== undefined && desired >= request.current;
  const stabilized = isScaleUp ? 'ScaleUpStabilized' : 'ScaleDownStabilized';
  const { replicas, reason } = limit({ ...request, desired: stable }, history);
  return {
    replicas,
    stabilization: explain(stable === desired ? 'ReadyForNewScale' : stabilized),
    limit: { ...explain(reason), isLimited: replicas !== stable },
  };
}

function explain(reason: keyof typeof explanations): Explanation {
  return { reason, message: explanations[reason] };
}

function stabilize({ desired, current, behavior, now }: ScalingRequest, history: ScalingHistory): number {
  if (behavior === undefined) return history.highest(desired, downscaleStabilizationSeconds, now);
  const windows = {
    upSeconds: behavior.scaleUp?.stabilizationWindowSeconds ?? 0,
    downSeconds: behavior.scaleDown?.stabilizationWindowSeconds ?? downscaleStabilizationSeconds,
  };
  return history.closest(desired, current, windows, now);
}

function limit({ desired, current, min, max, behavior, now }: ScalingRequest, history: ScalingHistory): Limited {
  const within: Limited = { replicas: desired, reason: 'DesiredWithinRange' };
  const startOf = (periodSeconds: number): number => history.replicasBefore(periodSeconds, current, now);
  if (desired > current || behavior === undefined) {
    const rate =
      behavior === undefined
        ? Math.max(2 * current, 4)
        : Math.max(current, highestAllowed(behavior.scaleUp, current, startOf));
    const highest = Math.min(max, rate);
    if (desired > highest) return { replicas: highest, reason: max > rate ? 'ScaleUpLimit' : 'TooManyReplicas' };
  }
  if (desired < current || behavior === undefined) {
    const rate = behavior === undefined ? min : Math.min(current, lowestAllowed(behavior.scaleDown, current, startOf));
    const lowest = Math.max(min, rate);
    if (desired < lowest) return { replicas: lowest, reason: min < rate ? 'ScaleDownLimit' : 'TooFewReplicas' };
  }
  return within;
}

type StartOf = (periodSeconds: number) => number;

function highestAllowed(rules: Rules, current: number, startOf: StartOf): number {
  const limits = (rules?.policies ?? []).map(({ type, value, periodSeconds }) => {
    const start = startOf(periodSeconds);
    // Rounded up, since a small percentage of few replicas would never allow another one.
    return type === 'Pods' ? start + value : Math.ceil(start * (1 + value / 100));
  });
  if (rules?.selectPolicy === 'Disabled') return current;
  return rules?.selectPolicy === 'Min' ? Math.min(...limits) : Math.max(...limits);
}

function lowestAllowed(rules: Rules, current: number, startOf: StartOf): number {
  const limits = (rules?.policies ?? []).map(({ type, value, periodSeconds }) => {
    const start = startOf(periodSeconds);
    return type === 'Pods' ? start - value : Math.trunc(start * (1 - value / 100));
  });
  if (rules?.selectPolicy === 'Disabled') return current;
  return rules?.selectPolicy === 'Min' ? Math.max(...limits) : Math.min(...limits);
}
