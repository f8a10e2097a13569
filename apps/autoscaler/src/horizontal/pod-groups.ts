import { type Pod } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { type PodMetric, type PodMetrics } from './pod-metrics';

/** Upstream's `--horizontal-pod-autoscaler-cpu-initialization-period`. */
const cpuInitializationMs = 5 * 60_000;
/** Upstream's `--horizontal-pod-autoscaler-initial-readiness-delay`. */
const initialReadinessDelayMs = 30_000;

/** The names of a target's pods, grouped by how the algorithm uses their metrics. */
export interface PodGroups {
  readonly measured: readonly string[];
  /** Starting. Their metrics do not show yet what they will need. */
  readonly unready: readonly string[];
  readonly missing: readonly string[];
  /** Terminating or failed. */
  readonly ignored: readonly string[];
}

/** @param now wall-clock milliseconds */
export function groupPods(
  pods: readonly DeepReadonly<Pod>[],
  metrics: PodMetrics,
  resource: string | undefined,
  now: number,
): PodGroups {
  const groups = {
    measured: [] as string[],
    unready: [] as string[],
    missing: [] as string[],
    ignored: [] as string[],
  };
  for (const pod of pods) {
    const name = pod.metadata?.name ?? '';
    const phase = pod.status?.phase;
    const metric = metrics.get(name);
    if (pod.metadata?.deletionTimestamp !== undefined || phase === 'Failed') groups.ignored.push(name);
    else if (phase === 'Pending') groups.unready.push(name);
    else if (metric === undefined) groups.missing.push(name);
    else if (resource === 'cpu' && isStarting(pod, metric, now)) groups.unready.push(name);
    else groups.measured.push(name);
  }
  return groups;
}

/** Whether the CPU usage may still come from the pod's initialization. */
function isStarting(pod: DeepReadonly<Pod>, metric: PodMetric, now: number): boolean {
  const ready = findCondition(pod.status, 'Ready');
  const startTime = pod.status?.startTime;
  if (ready === undefined || startTime === undefined) return true;
  const started = Date.parse(startTime);
  const changed = Date.parse(ready.lastTransitionTime ?? startTime);
  if (started + cpuInitializationMs > now) return ready.status === 'False' || metric.time < changed + metric.windowMs;
  // A pod that became unready later on still counts.
  return ready.status === 'False' && started + initialReadinessDelayMs > changed;
}
