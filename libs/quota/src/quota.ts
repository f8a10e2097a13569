import { type ResourceQuota } from '#api';
import {
  addQuantities,
  compareQuantities,
  type DeepReadonly,
  formatQuantities,
  formatQuantity,
  type GroupResource,
  type KubernetesObject,
  parseQuantity,
  type Quantity,
  subtractQuantities,
  zeroQuantity,
} from '#machinery';
import { type QuotaContext, type QuotaEvaluator, type ScopeRequirement, type Usage } from './evaluator';
import { evaluatorOf } from './object-evaluators';

type Quota = DeepReadonly<ResourceQuota>;
type Amounts = Readonly<Record<string, string>>;

export function scopesOf({ spec }: Quota): ScopeRequirement[] {
  return [
    ...(spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' })),
    ...(spec?.scopeSelector?.matchExpressions ?? []),
  ];
}

function covers(quota: Quota, evaluator: QuotaEvaluator, object: DeepReadonly<KubernetesObject>): boolean {
  return scopesOf(quota).every((scope) => evaluator.isInScope(object, scope));
}

/** Whether objects of a resource can count for the quota. */
export function tracksResource({ spec }: Quota, resource: GroupResource): boolean {
  const evaluator = evaluatorOf(resource);
  return Object.keys(spec?.hard ?? {}).some((name) => evaluator.counts(name));
}

/** What all objects in the quota's namespace use, for the names in its spec that belong to one of the resources. */
export function totalUsage(
  quota: Quota,
  objects: Iterable<readonly [GroupResource, Iterable<DeepReadonly<KubernetesObject>>]>,
  context: QuotaContext,
): Record<string, string> {
  const names = Object.keys(quota.spec?.hard ?? {}).sort();
  const counted = [...objects].map(([resource, members]) => [evaluatorOf(resource), members] as const);
  const known = names.filter((name) => counted.some(([evaluator]) => evaluator.counts(name)));
  const totals = new Map<string, Quantity>(known.map((name) => [name, zeroQuantity]));
  for (const [evaluator, members] of counted) {
    for (const object of members) {
      if (!covers(quota, evaluator, object)) continue;
      for (const [name, amount] of evaluator.usageOf(object, context)) {
        const total = totals.get(name);
        if (total !== undefined) totals.set(name, addQuantities(total, amount));
      }
    }
  }
  return Object.fromEntries([...totals].map(([name, total]) => [name, formatQuantity(total)]));
}

/** The entries of `totalUsage` that are above their limits. */
export function exceededLimits(
  ...[quota, objects, context]: Parameters<typeof totalUsage>
): [name: string, used: string][] {
  return Object.entries(totalUsage(quota, objects, context)).filter(
    ([name, used]) => compareQuantities(parseQuantity(used), parseQuantity(quota.spec?.hard?.[name] ?? '0')) > 0,
  );
}

/** A new or changed object that a quota may refuse. */
export interface Charge {
  readonly resource: GroupResource;
  readonly object: DeepReadonly<KubernetesObject>;
  /** Absent for a new object. */
  readonly old?: DeepReadonly<KubernetesObject>;
  /** Count the object even if it exceeds the limits: the status of a claim reports storage that is already in use. */
  readonly isUnlimited?: boolean;
  readonly context: QuotaContext;
}

/** An update of an object. */
type Change = Pick<Required<Charge>, 'resource' | 'object' | 'old' | 'context'>;

export type Verdict =
  /** The quota does not cover the object, or its usage stays the same. */
  | { readonly type: 'unaffected' }
  | { readonly type: 'refused'; readonly cause: string }
  /** `used` is the quota's new `status.used`. */
  | { readonly type: 'charged'; readonly used: Record<string, string> };

const unaffected: Verdict = { type: 'unaffected' };

/** Whether a write can count for any quota. */
export function isCounted({ resource, object, old }: Charge, subresource: string): boolean {
  // As upstream. Events would otherwise get lost, and the controller does not count them.
  if (resource.resource === 'events') return false;
  return old === undefined ? subresource === '' : evaluatorOf(resource).countsUpdate(subresource, object, old);
}

/** Compares a write with the quota's limits, which apply once the controller has reported the current usage. */
export function chargeQuota(quota: Quota, { resource, object, old, isUnlimited, context }: Charge): Verdict {
  const evaluator = evaluatorOf(resource);
  const { hard = {}, used = {} } = quota.status ?? {};
  const names = Object.keys(hard).filter((name) => evaluator.counts(name));
  if (names.length === 0 || !covers(quota, evaluator, object)) return unaffected;
  const name = quota.metadata?.name ?? '';
  const problem = isUnlimited === true ? undefined : evaluator.problemOf?.(object, names);
  if (problem !== undefined) return { type: 'refused', cause: `failed quota: ${name}: ${problem}` };
  const isUnknown = names.some((limit) => used[limit] === undefined);
  // The controller counts the object when it reports the usage for the first time.
  if (isUnknown && isUnlimited === true) return unaffected;
  if (isUnknown) {
    return { type: 'refused', cause: `status unknown for quota: ${name}, resources: ${names.sort().join(',')}` };
  }
  const before = old === undefined ? new Map<string, Quantity>() : coveredUsage(quota, evaluator, old, context);
  const requested = increase(evaluator.usageOf(object, context), before, names);
  if (requested.size === 0) return unaffected;
  const next = new Map(
    [...requested].map(([limit, amount]) => [limit, addQuantities(parseQuantity(used[limit] ?? '0'), amount)]),
  );
  const exceeded = [...next]
    .filter(([limit, amount]) => compareQuantities(amount, parseQuantity(hard[limit] ?? '0')) > 0)
    .map(([limit]) => limit)
    .sort();
  if (exceeded.length > 0 && isUnlimited !== true) {
    const list = (amounts: Amounts): string => exceeded.map((limit) => `${limit}=${amounts[limit] ?? '0'}`).join(',');
    const cause = `exceeded quota: ${name}, requested: ${list(formatQuantities(requested))}, used: ${list(used)}, limited: ${list(hard)}`;
    return { type: 'refused', cause };
  }
  return { type: 'charged', used: { ...used, ...formatQuantities(next) } };
}

/** Whether an update lowers what an object uses of a quota. The gateway only adds, so the usage must be counted again. */
export function isReleased(quota: Quota, { resource, object, old, context }: Change): boolean {
  const evaluator = evaluatorOf(resource);
  const names = Object.keys(quota.spec?.hard ?? {}).filter((name) => evaluator.counts(name));
  if (names.length === 0) return false;
  const [before, after] = [old, object].map((state) => coveredUsage(quota, evaluator, state, context)) as [
    Usage,
    Usage,
  ];
  return increase(before, after, names).size > 0;
}

/** What an object uses of a quota: nothing if it is not in the quota's scopes. */
export function coveredUsage(
  quota: Quota,
  evaluator: QuotaEvaluator,
  object: DeepReadonly<KubernetesObject>,
  context: QuotaContext,
): Usage {
  return covers(quota, evaluator, object) ? evaluator.usageOf(object, context) : new Map();
}

/** The amounts that are larger than before, and by how much. */
export function increase(usage: Usage, before: Usage, names: readonly string[]): Map<string, Quantity> {
  const result = new Map<string, Quantity>();
  for (const name of names) {
    const added = subtractQuantities(usage.get(name) ?? zeroQuantity, before.get(name) ?? zeroQuantity);
    if (added.nanos > 0n) result.set(name, added);
  }
  return result;
}
