import { labelValue } from '#compose';
import { type LiveObject, serviceOf } from './project-objects';
import { type HistoryEntry } from './records';
import { type LiveRelease } from './release-objects';
import { hasStamp } from './revisions';

/**
 * Whether `start` and `restart` must skip the Job although it lacks the annotation `compose.nestor.dev/withdrawn`. A release cannot
 * write that annotation if a restore from a backup interrupted it, or if its author was removed.
 * @param releases oldest first
 */
export function isAbandoned(
  job: LiveObject,
  releases: readonly LiveRelease[],
  history: readonly Pick<HistoryEntry, 'id' | 'status'>[],
): boolean {
  const index = releases.findIndex(({ metadata }) => hasStamp(job, metadata?.uid));
  const { metadata, status } = releases[index] ?? {};
  const service = serviceOf(job) ?? '';
  const hasOutcome = history.some((one) => one.id === metadata?.uid && one.status !== 'unfinished');
  const lacksOutcome = status?.number !== undefined && !hasOutcome;
  const hasStoppedHalfway = status?.phase === 'Interrupted' || (status?.phase === 'Failed' && lacksOutcome);
  if (!hasStoppedHalfway || status.workers?.includes(service)) return false;
  // A later release keeps an unchanged running Job, so the Job's `started-by` annotation still names the earlier release.
  return !releases.slice(index + 1).some((later) => hasDeployed(later, service));
}

function hasDeployed({ status }: LiveRelease, service: string): boolean {
  const hasSucceeded = status?.phase === 'Deployed' || status?.phase === 'Unchanged';
  const steps = status?.rollout?.steps ?? [];
  return hasSucceeded && steps.some((step) => step.service !== undefined && labelValue(step.service) === service);
}
