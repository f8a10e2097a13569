import { type Cluster } from '#api/federation';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type OverridePolicy, type Overriders } from '../api/types';
import { clusterMatches, precision, selectionPrecision } from '../placement/matching';

type Policy = DeepReadonly<OverridePolicy>;

/**
 * The overriders for an object on a cluster, in the order in which they apply: cluster-wide policies first, then policies of the object's
 * namespace, and the most precise selectors last.
 */
export function chooseOverriders(
  object: DeepReadonly<KubernetesObject>,
  cluster: DeepReadonly<Cluster>,
  policies: readonly Policy[],
): DeepReadonly<Overriders>[] {
  const namespaceOf = ({ metadata }: DeepReadonly<KubernetesObject>): string => metadata?.namespace ?? '';
  return policies
    .filter((policy) => namespaceOf(policy) === '' || namespaceOf(policy) === namespaceOf(object))
    .map((policy) => ({ policy, rank: rankOf(object, policy) }))
    .filter(({ rank }) => rank > precision.none)
    .sort(
      (a, b) =>
        Number(namespaceOf(a.policy) !== '') - Number(namespaceOf(b.policy) !== '') ||
        a.rank - b.rank ||
        ((a.policy.metadata?.name ?? '') < (b.policy.metadata?.name ?? '') ? -1 : 1),
    )
    .flatMap(({ policy: { spec } }) => spec.overrideRules ?? [{ ...spec, overriders: spec.overriders ?? {} }])
    .filter(({ targetCluster }) => targetCluster === undefined || clusterMatches(cluster, targetCluster))
    .map(({ overriders }) => overriders);
}

function rankOf(object: DeepReadonly<KubernetesObject>, { spec: { resourceSelectors = [] } }: Policy): number {
  return resourceSelectors.length === 0 ? precision.kind : selectionPrecision(object, resourceSelectors);
}
