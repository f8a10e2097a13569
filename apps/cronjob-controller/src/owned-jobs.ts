import { type CronJob, type CronJobStatus, type Job, type ObjectReference } from '#api';
import { type PlannedEvent } from '#controller';
import { type DeepReadonly } from '#machinery';

export type JobView = DeepReadonly<Job>;
export type ActiveJob = DeepReadonly<ObjectReference>;

/** `Complete` or `Failed`, or undefined while the job runs. */
export function resultOf({ status }: JobView): 'Complete' | 'Failed' | undefined {
  const types = (status?.conditions ?? []).filter((condition) => condition.status === 'True').map(({ type }) => type);
  return (['Complete', 'Failed'] as const).find((type) => types.includes(type));
}

/** Finished jobs beyond the history limits, oldest first. */
export function expiredJobs(jobs: readonly JobView[], spec: DeepReadonly<CronJob>['spec']): JobView[] {
  const limits = { Complete: spec?.successfulJobsHistoryLimit, Failed: spec?.failedJobsHistoryLimit };
  return (['Complete', 'Failed'] as const).flatMap((result) => {
    const finished = jobs.filter((job) => resultOf(job) === result && !isDeleted(job)).sort(byStart);
    return finished.slice(0, Math.max(0, finished.length - (limits[result] ?? Infinity)));
  });
}

function isDeleted({ metadata }: JobView): boolean {
  return metadata?.deletionTimestamp !== undefined;
}

function byStart(a: JobView, b: JobView): number {
  const [start, other] = [a, b].map(({ status }) => Date.parse(status?.startTime ?? '9999-12-31')) as [number, number];
  return start - other || ((a.metadata?.name ?? '') < (b.metadata?.name ?? '') ? -1 : 1);
}

/** Updates the list of active jobs and the time of the last success. @param jobs all that belong to the CronJob */
export function observeJobs(
  status: DeepReadonly<CronJobStatus> = {},
  jobs: readonly JobView[],
): { readonly status: DeepReadonly<CronJobStatus>; readonly events: readonly PlannedEvent[] } {
  const events: PlannedEvent[] = [];
  const byUid = new Map(jobs.map((job) => [job.metadata?.uid, job]));
  const active = (status.active ?? []).filter(({ uid, name }) => {
    const job = byUid.get(uid);
    const result = job === undefined ? undefined : resultOf(job);
    if (job !== undefined && result === undefined) return true;
    events.push(
      job === undefined
        ? { type: 'Normal', reason: 'MissingJob', message: `Active job went missing: ${name}` }
        : { type: 'Normal', reason: 'SawCompletedJob', message: `Saw completed job: ${name}, condition: ${result}` },
    );
    return false;
  });
  for (const job of jobs) {
    if (resultOf(job) !== undefined || isDeleted(job) || active.some(({ uid }) => uid === job.metadata?.uid)) continue;
    const message = `Saw a job that the controller did not create or forgot: ${job.metadata?.name}`;
    events.push({ type: 'Warning', reason: 'UnexpectedJob', message });
  }
  const successes = jobs.filter((job) => resultOf(job) === 'Complete').map((job) => job.status?.completionTime ?? '');
  // RFC 3339 in UTC sorts by time.
  const lastSuccessfulTime = [status.lastSuccessfulTime ?? '', ...successes].sort().at(-1);
  return { status: { ...status, active, ...(lastSuccessfulTime ? { lastSuccessfulTime } : {}) }, events };
}
