import { type LabelMatcher } from '#machinery';

export interface PodMetric {
  /** When the value was measured, in milliseconds since the epoch. */
  readonly time: number;
  /** The period before `time` that the value describes. */
  readonly windowMs: number;
  /** In thousandths of the metric's unit. */
  readonly value: bigint;
}

/** By the name of the pod. Pods without a value are absent. */
export type PodMetrics = ReadonlyMap<string, PodMetric>;

export interface ResourceMetricQuery {
  /** `cpu`, `memory` */
  readonly resource: string;
  readonly namespace: string;
  readonly selector: LabelMatcher;
  /** Only the usage of the container with this name. Default: the sum of all containers. */
  readonly container?: string;
}

/** Where the usage of pods comes from. Rejects if there is none; the message ends up in conditions and events. */
export interface ResourceMetricSource {
  podUsage(query: ResourceMetricQuery): Promise<PodMetrics>;
}
