import { compareText, type DeepReadonly, type KubernetesObject, type ObjectKey } from '#machinery';
import { type PropagationPolicy } from '../api/types';
import { precision, selectionPrecision } from './matching';
import { isReserved } from './reserved';

type Policy = DeepReadonly<PropagationPolicy>;

/** The policy that placed an object before. Cluster-scoped ones have the namespace ''. */
export type Claim = ObjectKey;

/**
 * The policy that places an object: one of its namespace before a cluster-wide one, then the highest priority, the most precise selector, and
 * the first name. The policy that placed the object before keeps it, unless another one preempts it.
 */
export function choosePolicy(
  object: DeepReadonly<KubernetesObject>,
  policies: readonly Policy[],
  claim?: Claim,
): Policy | undefined {
  if (isReserved(object)) return undefined;
  const ranked = policies
    .filter((policy) => isInReach(policy, object))
    .map((policy) => ({ policy, precision: selectionPrecision(object, policy.spec.resourceSelectors) }))
    .filter((each) => each.precision > precision.none)
    .sort(
      (a, b) =>
        Number(isClusterWide(a.policy)) - Number(isClusterWide(b.policy)) ||
        priorityOf(b.policy) - priorityOf(a.policy) ||
        b.precision - a.precision ||
        compareText(a.policy.metadata?.name ?? '', b.policy.metadata?.name ?? ''),
    )
    .map(({ policy }) => policy);
  const holder = claim === undefined ? undefined : ranked.find((policy) => isClaimOf(policy, claim));
  if (holder === undefined) return ranked[0];
  return ranked.find((policy) => preempts(policy, holder)) ?? holder;
}

function preempts(policy: Policy, holder: Policy): boolean {
  if (policy.spec.preemption !== 'Always' || policy === holder) return false;
  if (isClusterWide(policy)) return isClusterWide(holder) && priorityOf(policy) > priorityOf(holder);
  return isClusterWide(holder) || priorityOf(policy) > priorityOf(holder);
}

function isInReach(policy: Policy, { metadata }: DeepReadonly<KubernetesObject>): boolean {
  return isClusterWide(policy) || policy.metadata?.namespace === metadata?.namespace;
}

function isClusterWide({ metadata }: Policy): boolean {
  return (metadata?.namespace ?? '') === '';
}

function isClaimOf({ metadata }: Policy, { namespace, name }: Claim): boolean {
  return (metadata?.namespace ?? '') === namespace && metadata?.name === name;
}

function priorityOf({ spec }: Policy): number {
  return spec.priority ?? 0;
}
