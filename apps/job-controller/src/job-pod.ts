import { type Job, type Pod } from '#api';
import { type DeepReadonly, findCondition, hasFinalizer } from '#machinery';
import { type FailureAction, matchFailurePolicy } from './pod-failure-policy';

export type PodView = DeepReadonly<Pod>;
export type JobSpecView = NonNullable<DeepReadonly<Job>['spec']>;

/** Keeps a pod from being removed until the job has counted it. */
export const trackingFinalizer = 'batch.kubernetes.io/job-tracking';
export const indexKey = 'batch.kubernetes.io/job-completion-index';
export const failureCountKey = 'batch.kubernetes.io/job-index-failure-count';
export const ignoredFailureCountKey = 'batch.kubernetes.io/job-index-ignored-failure-count';

/** Whether the job still has to count the pod. */
export function isTracked(pod: DeepReadonly<Pod>): boolean {
  return hasFinalizer(pod, trackingFinalizer);
}

/** @returns undefined for pods without a valid index */
export function completionIndex({ metadata }: PodView): number | undefined {
  const text = metadata?.annotations?.[indexKey] ?? '';
  return /^\d+$/.test(text) ? Number(text) : undefined;
}

/** False for pods of an indexed job without an index, or with one that scaling down has removed. They do not count. */
export function countsForJob(pod: PodView, { completionMode, completions = 0 }: JobSpecView): boolean {
  return completionMode !== 'Indexed' || (completionIndex(pod) ?? Infinity) < completions;
}

/** Whether a terminating pod is replaced only after it has terminated. */
export function replacesOnlyFailed({ podReplacementPolicy, podFailurePolicy }: JobSpecView): boolean {
  return podReplacementPolicy === 'Failed' || podFailurePolicy !== undefined;
}

/** Unless the job replaces only failed pods, a deleted pod counts as failed from its deletion on. */
export function isPodFailed({ metadata, status }: PodView, spec: JobSpecView): boolean {
  if (status?.phase === 'Failed') return true;
  return !replacesOnlyFailed(spec) && metadata?.deletionTimestamp !== undefined && status?.phase !== 'Succeeded';
}

/** The action of the pod failure policy for a failed pod. Without a matching rule the failure counts. */
export function failureAction(pod: PodView, { podFailurePolicy }: JobSpecView): FailureAction {
  return matchFailurePolicy(podFailurePolicy, pod)?.action ?? 'Count';
}

/** How often pods of the index had failed before this one was created. */
export function earlierFailures({ metadata }: PodView): { readonly counted: number; readonly ignored: number } {
  const count = (key: string): number => {
    const text = metadata?.annotations?.[key] ?? '';
    const value = /^\d+$/.test(text) ? Number(text) : 0;
    return value > 2 ** 31 - 1 ? 0 : value;
  };
  return { counted: count(failureCountKey), ignored: count(ignoredFailureCountKey) };
}

/** When the pod finished, in wall-clock milliseconds; for pods of lost nodes the best estimate. */
export function finishedAt(pod: PodView): number {
  const { metadata, status } = pod;
  const ends = (status?.containerStatuses ?? []).map(({ state }) => Date.parse(state?.terminated?.finishedAt ?? ''));
  if (ends.length > 0 && !ends.some(Number.isNaN)) return Math.max(...ends);
  const ready = findCondition(pod.status, 'Ready');
  if (ready?.status === 'False' && ready.lastTransitionTime !== undefined) return Date.parse(ready.lastTransitionTime);
  if (metadata?.deletionTimestamp !== undefined) {
    return Date.parse(metadata.deletionTimestamp) - (metadata.deletionGracePeriodSeconds ?? 0) * 1000;
  }
  return Date.parse(metadata?.creationTimestamp ?? '');
}
