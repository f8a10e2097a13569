import { type JobStatus } from '#api';
import { type PlannedEvent } from '#controller';
import { type DeepReadonly, formatTime } from '#machinery';
import { completionIndex, countsForJob, isPodFailed, isTracked, type PodView } from './job-pod';
import { type JobView, uidOf } from './job-view';
import { holds, type Outcome, withJobCondition } from './outcome';
import { type FailureAction, matchFailurePolicy } from './pod-failure-policy';

/** Limits the size of `uncountedTerminatedPods`, and the time that one large job takes. As upstream. */
const countedAtOnce = 500;

/** What has become of the job in this pass. */
export interface Progress {
  /** Numbers of pods after those were created and deleted that had to be. */
  readonly active: number;
  readonly ready: number;
  readonly terminating: number;
  /** Set once all active pods have been deleted. */
  readonly outcome: Outcome | undefined;
  /** Whether pods were created and deleted to match the spec. */
  readonly isManaged: boolean;
}

export interface StatusChange {
  readonly status: DeepReadonly<JobStatus>;
  /** Pods that lose their finalizer once the status is written. */
  readonly counted: readonly PodView[];
  /** Recorded once the status is written. */
  readonly events: readonly PlannedEvent[];
  /** What the rules of the pod failure policy did with pods that are now counted. */
  readonly failureActions: readonly FailureAction[];
  /** Set when the job ends. */
  readonly finished?: { readonly result: 'succeeded' | 'failed'; readonly reason: string };
}

/** What depends on the conditions. */
type Conclusion = Pick<StatusChange, 'status' | 'events' | 'finished'>;

/** Counts finished pods and updates the conditions. */
export function nextStatus(view: JobView, progress: Progress): StatusChange {
  const { outcome, isManaged } = progress;
  const { uncounted, ...count } = countFinished(view, outcome);
  const base: DeepReadonly<JobStatus> = {
    ...view.status,
    startTime: view.status.startTime ?? (view.spec.suspend === true ? undefined : formatTime(view.now)),
    active: nonZero(progress.active),
    ready: progress.ready,
    terminating: progress.terminating,
    succeeded: nonZero(view.completedIndexes?.size ?? view.status.succeeded),
    failed: nonZero(view.status.failed),
    uncountedTerminatedPods: uncounted,
    ...(view.completedIndexes === undefined ? {} : { completedIndexes: view.completedIndexes.toString() || undefined }),
    ...(view.failedIndexes === undefined ? {} : { failedIndexes: view.failedIndexes.toString() }),
  };
  if (outcome === undefined) {
    return { ...count, ...(isManaged ? suspendOrResume(base, view) : { status: base, events: [] }) };
  }
  const hasPods =
    count.counted.length > 0 || uncounted.succeeded.length + uncounted.failed.length + progress.terminating > 0;
  if (hasPods || holds(view.status, outcome.type) === undefined) {
    return {
      ...count,
      status: { ...base, conditions: withJobCondition(base.conditions, outcome, view.now) },
      events: [],
    };
  }
  return { ...count, ...finish(base, outcome, view) };
}

/** Go leaves out fields that are 0. */
function nonZero(count: number | undefined): number | undefined {
  return count === 0 ? undefined : count;
}

function countFinished(
  view: JobView,
  outcome: Outcome | undefined,
): Pick<StatusChange, 'counted' | 'failureActions'> & {
  readonly uncounted: { succeeded: string[]; failed: string[] };
} {
  const { spec, status, pods } = view;
  const succeeded = new Set(status.uncountedTerminatedPods?.succeeded);
  const failed = new Set(status.uncountedTerminatedPods?.failed);
  const counted = pods.filter((pod) => isTracked(pod) && canBeCounted(pod, view, outcome)).slice(0, countedAtOnce);
  const failureActions: FailureAction[] = [];
  for (const pod of counted) {
    const uid = uidOf(pod);
    if (failed.has(uid) || !countsForJob(pod, spec)) continue;
    if (pod.status?.phase === 'Succeeded') {
      // For indexed jobs `completedIndexes` is enough.
      if (spec.completionMode !== 'Indexed') succeeded.add(uid);
    } else if (isPodFailed(pod, spec) || outcome?.type === 'FailureTarget') {
      // The pods that still run when a job fails have failed too.
      const action = matchFailurePolicy(spec.podFailurePolicy, pod)?.action;
      if (action !== undefined) failureActions.push(action);
      if (action !== 'Ignore') failed.add(uid);
    }
  }
  return { uncounted: { succeeded: [...succeeded], failed: [...failed] }, counted, failureActions };
}

function canBeCounted(pod: PodView, { spec, isDeleted, toReplace }: JobView, outcome: Outcome | undefined): boolean {
  if (isDeleted || outcome !== undefined || pod.status?.phase === 'Succeeded') return true;
  return isPodFailed(pod, spec) && toReplace.get(completionIndex(pod) ?? -1) !== pod;
}

function suspendOrResume(status: DeepReadonly<JobStatus>, { spec, now }: JobView): Conclusion {
  const isSuspended = spec.suspend === true;
  const message = isSuspended ? 'Job suspended' : 'Job resumed';
  const condition = {
    type: 'Suspended',
    status: isSuspended ? 'True' : 'False',
    reason: isSuspended ? 'JobSuspended' : 'JobResumed',
    message,
  };
  const conditions = withJobCondition(status.conditions, condition, now);
  if (conditions === status.conditions || conditions.length === 0) return { status, events: [] };
  return {
    // The time while a job is suspended does not count for its deadline.
    status: { ...status, conditions, startTime: isSuspended ? undefined : formatTime(now) },
    events: [{ type: 'Normal', reason: isSuspended ? 'Suspended' : 'Resumed', message }],
  };
}

function finish(
  status: DeepReadonly<JobStatus>,
  { type, reason, message }: Outcome,
  { spec, now }: JobView,
): Conclusion {
  const isComplete = type === 'SuccessCriteriaMet';
  const condition = { type: isComplete ? 'Complete' : 'Failed', reason, message };
  const conditions = withJobCondition(status.conditions, condition, now);
  const finished = { result: isComplete ? 'succeeded' : 'failed', reason } as const;
  if (!isComplete) {
    return { status: { ...status, conditions }, events: [{ type: 'Warning', reason, message }], finished };
  }
  const isExceeded = (status.succeeded ?? 0) > (spec.completions ?? Infinity);
  const tooMany: PlannedEvent = {
    type: 'Warning',
    reason: 'TooManySucceededPods',
    message: 'Too many succeeded pods running after completion count reached',
  };
  const completed: PlannedEvent = { type: 'Normal', reason: 'Completed', message: 'Job completed' };
  return {
    status: { ...status, conditions, completionTime: formatTime(now) },
    events: [...(isExceeded ? [tooMany] : []), completed],
    finished,
  };
}
