import {
  type V2HorizontalPodAutoscalerCondition,
  type V2HorizontalPodAutoscalerStatus,
  type V2MetricStatus,
} from '#api';
import { type DeepReadonly, formatTime, withCondition } from '#machinery';

export type ConditionType = 'AbleToScale' | 'ScalingActive' | 'ScalingLimited';

type StatusView = DeepReadonly<V2HorizontalPodAutoscalerStatus>;

/** Collects the changes of one pass to the status. Conditions keep their order. */
export class AutoscalerStatus {
  private conditions: readonly V2HorizontalPodAutoscalerCondition[];
  private counts: Omit<StatusView, 'conditions'>;

  /** @param now wall-clock milliseconds */
  constructor(
    old: StatusView | undefined,
    private readonly now: number,
  ) {
    const { conditions = [], ...counts } = old ?? { desiredReplicas: 0 };
    this.conditions = conditions;
    this.counts = counts;
  }

  set(type: ConditionType, isTrue: boolean, reason: string, message: string): void {
    const status = isTrue ? 'True' : 'False';
    this.conditions = withCondition({ conditions: this.conditions }, { type, status, reason, message }, this.now);
  }

  /** @param desired undefined if it could not be determined: the old number remains */
  replicas(current: number, desired: number | undefined, metrics: readonly V2MetricStatus[] | undefined): void {
    const { lastScaleTime, desiredReplicas } = this.counts;
    this.counts = {
      ...(current === 0 ? {} : { currentReplicas: current }),
      desiredReplicas: desired ?? desiredReplicas,
      // Go encodes an absent list as null.
      currentMetrics: (metrics ?? null) as V2MetricStatus[],
      ...(lastScaleTime === undefined ? {} : { lastScaleTime }),
    };
  }

  scaled(): void {
    this.counts = { ...this.counts, lastScaleTime: formatTime(this.now) };
  }

  build(): StatusView {
    return { ...this.counts, conditions: this.conditions };
  }
}
