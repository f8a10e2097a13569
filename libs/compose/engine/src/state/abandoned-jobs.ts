import { labelValue } from '#compose';
import { type LiveObject, serviceOf } from './project-objects';
import { type ReleaseRecord } from './records';
import { type LiveRelease } from './release-objects';
import { hasStamp } from './revisions';

/**
 * Whether the Job counts as withdrawn, because the release that has started it could not mark it: a restore has interrupted that
 * release, or its author was removed.
 * @param releases oldest first
 */
export function isAbandoned(
  job: LiveObject,
  releases: readonly LiveRelease[],
  records: readonly Pick<ReleaseRecord, 'id'>[],
): boolean {
  const index = releases.findIndex(({ metadata }) => hasStamp(job, metadata?.uid));
  const { metadata, status } = releases[index] ?? {};
  const service = serviceOf(job) ?? '';
  const lacksRecord = status?.number !== undefined && !records.some(({ id }) => id === metadata?.uid);
  const hasStoppedHalfway = status?.phase === 'Interrupted' || (status?.phase === 'Failed' && lacksRecord);
  if (!hasStoppedHalfway || status.workers?.includes(service)) return false;
  // A later release that finds the Job running as it wants it leaves the stamp alone.
  return !releases.slice(index + 1).some((later) => hasDeployed(later, service));
}

function hasDeployed({ status }: LiveRelease, service: string): boolean {
  const hasSucceeded = status?.phase === 'Deployed' || status?.phase === 'Unchanged';
  const steps = status?.rollout?.steps ?? [];
  return hasSucceeded && steps.some((step) => step.service !== undefined && labelValue(step.service) === service);
}
