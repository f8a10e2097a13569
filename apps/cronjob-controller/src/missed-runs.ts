import { type CronJob } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { overlapAnnotation } from '#pods';
import { type JobView, resultOf } from './owned-jobs';

/** More missed runs than that are probably due to a wrong clock, and reported as an event. */
const manyRuns = 100;

/** The next run after a time; undefined if there is none. */
export type NextRun = (after: number) => number | undefined;

export interface DueRun {
  /** The latest time until now at which a job should have started since the last one. */
  readonly time: number | undefined;
  readonly hasMissedMany: boolean;
  /** When to look again. */
  readonly nextAt: number;
}

/** Finds the run that is due. Earlier ones that were missed are skipped. Throws if the schedule never matches. */
export function dueRun({ metadata, spec, status }: DeepReadonly<CronJob>, next: NextRun, now: number): DueRun {
  const last = Date.parse(status?.lastScheduleTime ?? metadata?.creationTimestamp ?? '');
  const deadline = now - (spec?.startingDeadlineSeconds ?? Infinity) * 1000;
  const { time, missed } = latestRun(next, Math.max(last, deadline), now);
  const recent = latestRun(next, last, now);
  const base = recent.time ?? (recent.missed === 0 ? last : now);
  return { time, hasMissedMany: time !== undefined && missed > manyRuns, nextAt: next(base) ?? Infinity };
}

/** The CronJob as `overlapAnnotation` changes it, once the last of these jobs has ended. */
export function withOverlapPolicy<T extends DeepReadonly<CronJob>>(
  cronJob: T,
  jobs: readonly JobView[],
  now: number,
): T {
  const policy = cronJob.metadata?.annotations?.[overlapAnnotation];
  const ends = jobs.flatMap((job) => findCondition(job.status, resultOf(job) ?? '')?.lastTransitionTime ?? []);
  if (ends.length === 0) return cronJob;
  const secondsSinceEnd = (now - Math.max(...ends.map(Date.parse))) / 1000;
  const deadline = cronJob.spec.startingDeadlineSeconds ?? Infinity;
  const withDeadline = (seconds?: number): T => ({
    ...cronJob,
    spec: { ...cronJob.spec, startingDeadlineSeconds: seconds },
  });
  // The end has whole seconds, so a run that was due in that second still starts.
  if (policy === 'skip') return withDeadline(Math.min(deadline, secondsSinceEnd + 0.5));
  return policy === 'queue' && secondsSinceEnd <= deadline ? withDeadline() : cronJob;
}

/**
 * Estimates the number of runs from the interval between the first two, and looks for the latest one near the end. The time of many runs is so
 * not proportional to their number. As upstream, irregular schedules may find none after a long time; then the next regular run follows.
 */
function latestRun(
  next: NextRun,
  since: number,
  now: number,
): { readonly time: number | undefined; readonly missed: number } {
  const first = next(since);
  const second = first === undefined ? undefined : next(first);
  if (first === undefined || second === undefined) {
    throw new Error('time difference between two schedules is less than 1 second');
  }
  if (now < first) return { time: undefined, missed: 0 };
  if (now < second) return { time: first, missed: 0 };
  const interval = second - first;
  const missed = Math.floor((now - first) / interval) + 1;
  let time: number | undefined;
  for (let run = next(first + (missed - 2) * interval); run !== undefined && run <= now; run = next(run)) time = run;
  return { time, missed };
}
