import { type Condition, type Pod, type PodDisruptionBudget } from '#api';
import {
  ApiError,
  type DeepReadonly,
  forbidden,
  formatTime,
  isConditionTrue,
  type KubernetesObject,
  labelSelectorMatcher,
  tooManyRequests,
  withCondition,
} from '#machinery';
import { type WriteContext } from '../../core/request/write-context';
import { type ServedResource } from '../../core/resources/served-resource';
import { recordUpdate } from '../../storage/registry/ownership';
import { type Writer } from '../../storage/registry/writer';

type Budget = DeepReadonly<PodDisruptionBudget>;

/** Upstream's limit on evictions that the disruption controller has not processed yet. */
const MAX_DISRUPTED_PODS = 2000;
/** When clients should retry while the status of a new budget is being computed. */
const RETRY_SECONDS = 10;

/** The PodDisruptionBudgets that select a pod. */
export function budgetOf(budgets: ServedResource, pod: DeepReadonly<Pod>): Budget[] {
  const found: Budget[] = [];
  for (const { object } of budgets.cache.range(budgets.keyPrefix(pod.metadata?.namespace ?? ''))) {
    const budget = object as Budget;
    const matcher = labelSelectorMatcher(budget.spec?.selector);
    if (matcher.matches(pod.metadata?.labels ?? {})) found.push(budget);
  }
  return found;
}

/**
 * Whether a pod may be evicted without counting as a disruption, because it is not ready (KEP-3017). By default that requires
 * enough other pods to be healthy; with the policy `AlwaysAllow` it does not.
 */
export function isExempt(pod: DeepReadonly<Pod>, { spec, status }: Budget): boolean {
  if (isConditionTrue(pod.status, 'Ready')) return false;
  if (spec?.unhealthyPodEvictionPolicy === 'AlwaysAllow') return true;
  const { currentHealthy = 0, desiredHealthy = 0 } = status ?? {};
  return desiredHealthy > 0 && currentHealthy >= desiredHealthy;
}

/** Counts one disruption. @throws TooManyRequests if the budget does not allow it, or its status is not for the latest spec */
export async function takeFromBudget(
  writer: Writer,
  budgets: ServedResource,
  budget: Budget,
  pod: string,
  context: WriteContext,
  nowMs: number,
): Promise<void> {
  let refusal: ApiError | undefined;
  const name = budget.metadata?.name ?? '';
  await writer.modify(budgets, name, { ...context, name }, async (old) => {
    const current = old as Budget;
    const { status } = current;
    refusal = refusalOf(current);
    if (refusal !== undefined) return undefined;
    const disruptionsAllowed = (status?.disruptionsAllowed ?? 0) - 1;
    const taken = {
      ...current,
      metadata: { ...current.metadata },
      status: {
        ...status,
        ...(disruptionsAllowed > 0 ? {} : { conditions: exhausted(current, nowMs) }),
        disruptionsAllowed,
        disruptedPods: { ...status?.disruptedPods, [pod]: formatTime(nowMs) },
      },
    } as KubernetesObject;
    const owner = { ...context, name, subresource: 'status', manager: 'kube-apiserver' };
    await recordUpdate(budgets, taken, old, owner, nowMs);
    return taken;
  });
  if (refusal !== undefined) throw refusal;
}

/** The conditions after the last allowed disruption, until the disruption controller has counted the pods again. */
function exhausted({ status }: Budget, nowMs: number): readonly DeepReadonly<Condition>[] {
  const { observedGeneration } = status ?? {};
  const condition = {
    type: 'DisruptionAllowed',
    status: 'False',
    observedGeneration,
    reason: 'InsufficientPods',
    message: '',
  };
  return withCondition(status, condition, nowMs);
}

/** Upstream's response if the budget allows no disruption. */
function refusalOf({ metadata, status }: Budget): ApiError | undefined {
  const name = metadata?.name ?? '';
  const { disruptionsAllowed = 0, disruptedPods = {}, desiredHealthy = 0, currentHealthy = 0 } = status ?? {};
  if ((status?.observedGeneration ?? 0) < (metadata?.generation ?? 0))
    return violation(`The disruption budget ${name} is still being processed by the server.`, RETRY_SECONDS);
  if (Object.keys(disruptedPods).length > MAX_DISRUPTED_PODS) {
    const cause = 'DisruptedPods map too big - too many evictions not confirmed by PDB controller';
    return forbidden({ group: 'policy', resource: 'poddisruptionbudget' }, name, cause);
  }
  if (disruptionsAllowed > 0) return undefined;
  const failure = status?.conditions?.find(
    ({ type, reason }) => type === 'DisruptionAllowed' && reason === 'SyncFailed',
  );
  return violation(
    failure === undefined
      ? `The disruption budget ${name} needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`
      : `The disruption budget ${name} does not allow evicting pods currently because it failed sync: ${failure.message}`,
  );
}

function violation(message: string, retryAfterSeconds = 0): ApiError {
  const text = "Cannot evict pod as it would violate the pod's disruption budget.";
  const { status } = tooManyRequests(text, retryAfterSeconds);
  const causes = [...(status.details?.causes ?? []), { reason: 'DisruptionBudget', message }];
  return new ApiError({ ...status, details: { ...status.details, causes } });
}
