import { type JobCondition, type JobStatus } from '#api';
import { type DeepReadonly, formatTime } from '#machinery';
import { IndexSet } from './index-set';
import { isPodFailed } from './job-pod';
import { matchFailurePolicy } from './pod-failure-policy';
import { type JobView } from './job-view';

type ConditionView = DeepReadonly<JobCondition>;

/** Decides how a job ends. It ends in two steps: first this condition, and when no pod is left `Complete` or `Failed`. */
export interface Outcome {
  readonly type: 'SuccessCriteriaMet' | 'FailureTarget';
  readonly reason: string;
  readonly message: string;
}

/** The outcome that is certain whatever the remaining pods do. A decision that the status already shows is final. */
export function earlyOutcome(view: JobView): Outcome | undefined {
  return writtenOutcome(view.status) ?? failureOf(view) ?? indexFailureOf(view) ?? successByPolicy(view);
}

/** The outcome of a job whose pods have all finished. */
export function completionOf({ spec, succeeded }: JobView, active: number): Outcome | undefined {
  // A work queue is done when one pod has succeeded and the others have ended.
  if (active > 0 || succeeded < (spec.completions ?? 1)) return undefined;
  return {
    type: 'SuccessCriteriaMet',
    reason: 'CompletionsReached',
    message: 'Reached expected number of succeeded pods',
  };
}

/** Milliseconds until `activeDeadlineSeconds` have passed. Undefined if the job has no deadline or does not run. */
export function msUntilDeadline({ spec, status, now }: JobView): number | undefined {
  const { activeDeadlineSeconds: seconds, suspend } = spec;
  if (seconds === undefined || suspend === true) return undefined;
  return (status.startTime === undefined ? now : Date.parse(status.startTime)) + seconds * 1000 - now;
}

export function isFinished(status: DeepReadonly<JobStatus> | undefined): boolean {
  return holds(status, 'Complete') !== undefined || holds(status, 'Failed') !== undefined;
}

/** The condition of this type, if its status is True. */
export function holds(status: DeepReadonly<JobStatus> | undefined, type: string): ConditionView | undefined {
  return status?.conditions?.find((condition) => condition.type === type && condition.status === 'True');
}

/** Adds or replaces a condition, and leaves one with the same content alone. A condition that was never true is not added as False. */
export function withJobCondition(
  conditions: readonly ConditionView[] = [],
  {
    type,
    status = 'True',
    reason,
    message,
  }: Omit<Outcome, 'type'> & { readonly type: string; readonly status?: string },
  now: number,
): readonly ConditionView[] {
  const old = conditions.find((condition) => condition.type === type);
  if (old === undefined && status === 'False') return conditions;
  if (old?.status === status && old.reason === reason && old.message === message) return conditions;
  const time = formatTime(now);
  const next = { type, status, lastProbeTime: time, lastTransitionTime: time, reason, message };
  return old === undefined
    ? [...conditions, next]
    : conditions.map((condition) => (condition === old ? next : condition));
}

function writtenOutcome(status: DeepReadonly<JobStatus>): Outcome | undefined {
  for (const type of ['SuccessCriteriaMet', 'FailureTarget'] as const) {
    const written = holds(status, type);
    if (written !== undefined) return { type, reason: written.reason ?? '', message: written.message ?? '' };
  }
  return undefined;
}

function failure(reason: string, message: string): Outcome {
  return { type: 'FailureTarget', reason, message };
}

function failureOf(view: JobView): Outcome | undefined {
  const { spec, pods, failed } = view;
  for (const pod of spec.podFailurePolicy === undefined ? [] : pods) {
    const match = isPodFailed(pod, spec) ? matchFailurePolicy(spec.podFailurePolicy, pod) : undefined;
    if (match?.action === 'FailJob') return failure('PodFailurePolicy', match.reason);
  }
  if (failed > (spec.backoffLimit ?? 6) || hasTooManyRestarts(view)) {
    return failure('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  }
  return (msUntilDeadline(view) ?? 1) <= 0
    ? failure('DeadlineExceeded', 'Job was active longer than specified deadline')
    : undefined;
}

/** Containers that are restarted in place count too. */
function hasTooManyRestarts({ spec, pods }: JobView): boolean {
  if (spec.template.spec?.restartPolicy !== 'OnFailure') return false;
  const restarts = pods
    .filter(({ status }) => status?.phase === 'Running' || status?.phase === 'Pending')
    .flatMap(({ status }) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])])
    .reduce((sum, { restartCount }) => sum + restartCount, 0);
  return restarts >= Math.max(1, spec.backoffLimit ?? 6);
}

function indexFailureOf({ spec, failedIndexes, succeeded }: JobView): Outcome | undefined {
  const failed = failedIndexes?.size ?? 0;
  if (failed > (spec.maxFailedIndexes ?? Infinity)) {
    return failure('MaxFailedIndexesExceeded', 'Job has exceeded the specified maximal number of failed indexes');
  }
  return failed > 0 && failed + succeeded >= (spec.completions ?? 0)
    ? failure('FailedIndexes', 'Job has failed indexes')
    : undefined;
}

function successByPolicy({ spec, completedIndexes = IndexSet.empty }: JobView): Outcome | undefined {
  if (completedIndexes.size === 0) return undefined;
  const rule = (spec.successPolicy?.rules ?? []).findIndex(({ succeededIndexes, succeededCount = Infinity }) => {
    if (succeededIndexes === undefined) return completedIndexes.size >= succeededCount;
    const required = IndexSet.parse(succeededIndexes, spec.completions ?? 0);
    const reached = required.countCommon(completedIndexes);
    return required.size > 0 && (reached === required.size || reached >= succeededCount);
  });
  if (rule < 0) return undefined;
  return { type: 'SuccessCriteriaMet', reason: 'SuccessPolicy', message: `Matched rules at index ${rule}` };
}
