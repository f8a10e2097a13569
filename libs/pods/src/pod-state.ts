import { type Pod } from '#api';
import { type DeepReadonly, findCondition, isConditionTrue } from '#machinery';

export type PodView = DeepReadonly<Pod>;

/** All containers have terminated and will not be restarted. */
export function isPodTerminal(pod: PodView): boolean {
  return pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed';
}

/** Counts as a replica: neither terminal nor being deleted. */
export function isPodActive(pod: PodView): boolean {
  return !isPodTerminal(pod) && pod.metadata?.deletionTimestamp === undefined;
}

/** Being deleted, with containers that may still run. */
export function isPodTerminating(pod: PodView): boolean {
  return !isPodTerminal(pod) && pod.metadata?.deletionTimestamp !== undefined;
}

export function isPodReady(pod: PodView): boolean {
  return isConditionTrue(pod.status, 'Ready');
}

/** The reason that the node controller gives the Ready condition of a pod that was not ready when its node fell silent. */
export const silentNodeReason = 'NodeStatusUnknown';

/**
 * Whether the container statuses are only the last report of a node that is no longer ready. It needs no access to Nodes. As upstream,
 * the node controller sets the Ready condition of a ready pod to False without a reason, which a node itself never does.
 */
export function hasStaleStatus(pod: PodView): boolean {
  const ready = findCondition(pod.status, 'Ready');
  if (isPodTerminal(pod) || ready?.status !== 'False') return false;
  const wasReady = !ready.reason && pod.status?.containerStatuses?.some((one) => one.ready) === true;
  return wasReady || ready.reason === silentNodeReason;
}

/**
 * Milliseconds until a ready pod has been ready for `minReadySeconds`: 0 if it is available, undefined if it is not ready.
 * @param now wall-clock milliseconds
 */
export function msUntilAvailable(pod: PodView, minReadySeconds: number, now: number): number | undefined {
  const condition = findCondition(pod.status, 'Ready');
  if (condition?.status !== 'True') return undefined;
  if (minReadySeconds === 0) return 0;
  if (condition.lastTransitionTime === undefined) return undefined;
  return Math.max(0, Date.parse(condition.lastTransitionTime) + minReadySeconds * 1000 - now);
}

/** Ready for at least `minReadySeconds`. */
export function isPodAvailable(pod: PodView, minReadySeconds: number, now: number): boolean {
  return msUntilAvailable(pod, minReadySeconds, now) === 0;
}

/** Whether a container waits for its first start, and nothing has failed. Nestor's nodes then put the progress of a long pull in its message. */
export function isBeingCreated(waiting: { readonly reason?: string } | undefined): boolean {
  return waiting?.reason === 'ContainerCreating' || waiting?.reason === 'PodInitializing';
}
