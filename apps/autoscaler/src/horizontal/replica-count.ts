import { type Pod } from '#api';
import { type DeepReadonly } from '#machinery';
import { isPodReady } from '#pods';
import { groupPods } from './pod-groups';
import { type PodMetric, type PodMetrics } from './pod-metrics';
import { requestsOf } from './pod-requests';
import { type Tolerance, isWithin } from './tolerance';

/** How many replicas a metric calls for. */
export interface ReplicaCount {
  readonly replicas: number;
  /** The usage that the status shows, in thousandths: an average of the pods, or the whole value. */
  readonly usage: bigint;
}

export interface TargetState {
  readonly pods: readonly DeepReadonly<Pod>[];
  /** `spec.replicas` of the scale */
  readonly specReplicas: number;
  /** `status.replicas` of the scale */
  readonly statusReplicas: number;
  readonly tolerance: Tolerance;
  /** Wall-clock milliseconds. */
  readonly now: number;
}

/** Average usage of some pods, and its ratio to the target. */
interface Usage {
  readonly ratio: number;
  readonly usage: bigint;
  readonly utilization?: number;
}

interface Measure {
  usageOf(metrics: PodMetrics): Usage;
  /** The usage of a pod without metrics that is assumed before scaling down. */
  assumedFor(pod: string): bigint;
}

const maxInt32 = 2 ** 31 - 1;
const noPods = 'no pods returned by selector while calculating replica count';

/** For a target that is a percentage of the pods' requests. */
export function replicasForUtilization(
  state: TargetState,
  metrics: PodMetrics,
  target: { readonly percent: number; readonly resource: string; readonly container?: string },
): ReplicaCount & { readonly utilization: number } {
  const { percent, resource, container } = target;
  const measure = (): Measure => {
    const requests = requestsOf(state.pods, resource, container);
    return {
      usageOf: (measured) => utilizationOf(measured, requests, percent),
      assumedFor: (pod) => ((requests.get(pod) ?? 0n) * BigInt(Math.max(100, percent))) / 100n,
    };
  };
  const { utilization = 0, ...count } = replicasForPods(state, metrics, resource, measure);
  return { ...count, utilization };
}

/** For a `target` value per pod, in thousandths. `resource` is undefined for custom metrics. */
export function replicasForAverage(
  state: TargetState,
  metrics: PodMetrics,
  target: bigint,
  resource?: string,
): ReplicaCount {
  const measure: Measure = { usageOf: (measured) => averageOf(measured, target), assumedFor: () => target };
  return replicasForPods(state, metrics, resource, () => measure);
}

/** For a value that does not belong to single pods, with a target for the whole value. */
export function replicasForValue(state: TargetState, usage: bigint, target: bigint): ReplicaCount {
  const ratio = Number(usage) / Number(target);
  if (state.specReplicas === 0) return { replicas: toReplicas(ratio), usage };
  if (isWithin(state.tolerance, ratio)) return { replicas: state.specReplicas, usage };
  if (state.pods.length === 0) throw new Error(`unable to calculate ready pods: ${noPods}`);
  const ready = state.pods.filter((pod) => pod.status?.phase === 'Running' && isPodReady(pod)).length;
  return { replicas: toReplicas(ratio * ready), usage };
}

/** For a value that does not belong to single pods, with a target per pod. */
export function replicasForShare(
  { statusReplicas, tolerance }: TargetState,
  usage: bigint,
  target: bigint,
): ReplicaCount {
  const ratio = Number(usage) / (Number(target) * statusReplicas);
  const replicas = isWithin(tolerance, ratio) ? statusReplicas : toReplicas(Number(usage) / Number(target));
  // Without replicas, upstream divides by 0 and shows the smallest 64-bit integer.
  return { replicas, usage: BigInt(Math.ceil(Number(usage) / Math.max(1, statusReplicas))) };
}

/**
 * Pods without metrics count against the direction of scaling: as fully used before scaling down, as idle before scaling
 * up. So do unready pods before scaling up. If the direction then turns, nothing changes.
 */
function replicasForPods(
  { pods, specReplicas, tolerance, now }: TargetState,
  given: PodMetrics,
  resource: string | undefined,
  createMeasure: () => Measure,
): ReplicaCount & { readonly utilization?: number } {
  if (pods.length === 0) throw new Error(noPods);
  const { measured, unready, missing, ignored } = groupPods(pods, given, resource, now);
  const metrics = new Map(given);
  for (const pod of [...ignored, ...unready]) metrics.delete(pod);
  if (metrics.size === 0) throw new Error('did not receive metrics for targeted pods (pods might be unready)');

  const measure = createMeasure();
  const { ratio, ...found } = measure.usageOf(metrics);
  const isHeldByUnready = unready.length > 0 && ratio > 1;
  if (!isHeldByUnready && missing.length === 0) {
    return { ...found, replicas: isWithin(tolerance, ratio) ? specReplicas : toReplicas(ratio * measured.length) };
  }

  if (ratio < 1) for (const pod of missing) metrics.set(pod, assumed(measure.assumedFor(pod)));
  if (ratio > 1) for (const pod of [...missing, ...unready]) metrics.set(pod, assumed(0n));
  const { ratio: corrected } = measure.usageOf(metrics);
  const hasTurned = (ratio < 1 && corrected > 1) || (ratio > 1 && corrected < 1);
  if (isWithin(tolerance, corrected) || hasTurned) return { ...found, replicas: specReplicas };
  const replicas = toReplicas(corrected * metrics.size);
  const isOpposite = (corrected < 1 && replicas > specReplicas) || (corrected > 1 && replicas < specReplicas);
  return { ...found, replicas: isOpposite ? specReplicas : replicas };
}

function utilizationOf(metrics: PodMetrics, requests: ReadonlyMap<string, bigint>, target: number): Usage {
  let [used, requested, count] = [0n, 0n, 0n];
  for (const [pod, { value }] of metrics) {
    const request = requests.get(pod);
    if (request === undefined) continue;
    used += value;
    requested += request;
    count++;
  }
  if (requested === 0n) throw new Error('no metrics returned matched known pods');
  const utilization = Number((used * 100n) / requested);
  return { ratio: utilization / target, usage: used / count, utilization };
}

function averageOf(metrics: PodMetrics, target: bigint): Usage {
  let sum = 0n;
  for (const { value } of metrics.values()) sum += value;
  const usage = sum / BigInt(metrics.size);
  return { ratio: Number(usage) / Number(target), usage };
}

function assumed(value: bigint): PodMetric {
  return { time: 0, windowMs: 0, value };
}

function toReplicas(count: number): number {
  return Math.min(maxInt32, Math.ceil(count));
}
