import { type DeploymentCondition } from '#api';
import { type DeepReadonly, findCondition, formatTime, withoutCondition } from '#machinery';

export type ConditionView = DeepReadonly<DeploymentCondition>;
type Conditions = readonly ConditionView[] | undefined;

/** Reasons of conditions, and of events about them. Clients such as `kubectl rollout status` depend on these texts. */
export const reasons = {
  replicaSetUpdated: 'ReplicaSetUpdated',
  replicaSetCreateError: 'ReplicaSetCreateError',
  newReplicaSetCreated: 'NewReplicaSetCreated',
  foundNewReplicaSet: 'FoundNewReplicaSet',
  newReplicaSetAvailable: 'NewReplicaSetAvailable',
  deadlineExceeded: 'ProgressDeadlineExceeded',
  paused: 'DeploymentPaused',
  resumed: 'DeploymentResumed',
  available: 'MinimumReplicasAvailable',
  unavailable: 'MinimumReplicasUnavailable',
} as const;

/** @param now wall-clock milliseconds */
export function newCondition(
  type: string,
  status: string,
  reason: string,
  message: string,
  now: number,
): ConditionView {
  const time = formatTime(now);
  return { type, status, lastUpdateTime: time, lastTransitionTime: time, reason, message };
}

/** Moves a condition to the end, as upstream. One with the same status and reason stays as it is; `lastTransitionTime` changes only with the status. */
export function withNewestCondition(conditions: Conditions, condition: ConditionView): readonly ConditionView[] {
  const current = findCondition({ conditions }, condition.type);
  if (current?.status === condition.status && current.reason === condition.reason) return conditions ?? [];
  const { lastTransitionTime } = current?.status === condition.status ? current : condition;
  return [...withoutCondition({ conditions }, condition.type), { ...condition, lastTransitionTime }];
}
