import { type Pod, type PodDisruptionBudget } from '#api';
import { deepEqualSemantic } from '#controller';
import { type DeepReadonly, withCondition } from '#machinery';
import { isPodReady } from '#pods';

type Budget = DeepReadonly<PodDisruptionBudget>;
type ReadonlyPod = DeepReadonly<Pod>;
type Status = NonNullable<PodDisruptionBudget['status']>;

/** An evicted pod that still exists after this time is taken for one that stays. */
const DELETION_TIMEOUT_MS = 120_000;
const CONDITION = 'DisruptionAllowed';

/** How many pods there should be, and how many of them must be healthy. */
export interface Expectation {
  readonly expectedPods: number;
  readonly desiredHealthy: number;
}

export interface Disruptions {
  /** Pods that were evicted and are not being deleted yet, with the time of their eviction. */
  readonly pending: Readonly<Record<string, string>>;
  /** Pods that were evicted, but not deleted in time. */
  readonly overdue: readonly ReadonlyPod[];
  /** When the next pending deletion is overdue, in milliseconds from now. */
  readonly recheckAfterMs: number | undefined;
}

/** Drops evicted pods from `status.disruptedPods` that are gone, being deleted, or overdue. */
export function disruptionsOf({ status }: Budget, pods: readonly ReadonlyPod[], now: number): Disruptions {
  const pending: Record<string, string> = {};
  const overdue: ReadonlyPod[] = [];
  let recheckAfterMs: number | undefined;
  for (const pod of pods) {
    const name = pod.metadata?.name ?? '';
    const evictedAt = status?.disruptedPods?.[name];
    if (evictedAt === undefined || pod.metadata?.deletionTimestamp !== undefined) continue;
    const leftMs = Date.parse(evictedAt) + DELETION_TIMEOUT_MS - now;
    if (leftMs < 0) overdue.push(pod);
    else {
      pending[name] = evictedAt;
      recheckAfterMs = Math.min(recheckAfterMs ?? Infinity, leftMs);
    }
  }
  return { pending, overdue, recheckAfterMs };
}

/** The budget's status; undefined if it is up to date. */
export function nextStatus(
  budget: Budget,
  pods: readonly ReadonlyPod[],
  { expectedPods, desiredHealthy }: Expectation,
  disruptedPods: Disruptions['pending'],
  now: number,
): Status | undefined {
  const currentHealthy = pods.filter(
    (pod) =>
      pod.metadata?.deletionTimestamp === undefined &&
      disruptedPods[pod.metadata?.name ?? ''] === undefined &&
      isPodReady(pod),
  ).length;
  // Without expected pods nothing is allowed, so that the first pods are safe before they have been counted.
  const disruptionsAllowed = expectedPods <= 0 ? 0 : Math.max(0, currentHealthy - desiredHealthy);
  const observedGeneration = budget.metadata?.generation;
  const condition =
    disruptionsAllowed > 0
      ? { status: 'True', reason: 'SufficientPods', message: '' }
      : { status: 'False', reason: 'InsufficientPods', message: '' };
  const status: Status = {
    currentHealthy,
    desiredHealthy,
    expectedPods,
    disruptionsAllowed,
    disruptedPods: { ...disruptedPods },
    observedGeneration,
    conditions: withCondition(budget.status, { type: CONDITION, ...condition, observedGeneration }, now),
  };
  return isSame(status, budget.status) ? undefined : status;
}

/** The status of a budget that cannot be computed: no disruptions, and the reason. Undefined if it is up to date. */
export function failedStatus(budget: Budget, message: string, now: number): Status | undefined {
  const observedGeneration = budget.status?.observedGeneration;
  const condition = { status: 'False', reason: 'SyncFailed', message, observedGeneration };
  const status = {
    ...budget.status,
    disruptionsAllowed: 0,
    conditions: withCondition(budget.status, { type: CONDITION, ...condition }, now),
  } as Status;
  return isSame(status, budget.status) ? undefined : status;
}

/** Zeros are sent, so that a status of zeros differs from none. */
function isSame(status: Status, current: Budget['status']): boolean {
  return current?.disruptionsAllowed !== undefined && deepEqualSemantic(status, current);
}
