import { type Cluster } from '#api/federation';
import { type DeepReadonly, encodeJson, decodeJson, type JsonValue, type KubernetesObject } from '#machinery';
import { type OverridePolicy, type Overriders } from '../api/types';
import { rulesOf } from '../kinds/kind-rules';
import { clusterMatches, precision, selectionPrecision } from '../placement/matching';
import { applyOverriders } from './apply-overriders';

type Policy = DeepReadonly<OverridePolicy>;

/** Marks the copies on member clusters. Karmada uses the same label. */
export const managedLabel = 'karmada.io/managed';

const ownMetadata = new Set(['name', 'namespace', 'labels', 'annotations']);
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * What a member cluster gets of a template.
 * @param replicas absent for objects without replicas
 * @throws Error if an override does not fit the template
 */
export function manifestFor(
  template: DeepReadonly<KubernetesObject>,
  cluster: DeepReadonly<Cluster>,
  replicas: number | undefined,
  overrides: readonly DeepReadonly<OverridePolicy>[],
): KubernetesObject {
  const copy = portable(template);
  if (replicas !== undefined) copy.spec = { ...copy.spec, replicas };
  const changed = chooseOverriders(template, cluster, overrides).reduce<JsonValue>(
    (current, overriders) => applyOverriders(current, overriders),
    copy as unknown as JsonValue,
  ) as unknown as KubernetesObject;
  const { metadata } = changed;
  return { ...changed, metadata: { ...metadata, labels: { ...metadata?.labels, [managedLabel]: 'true' } } };
}

interface Portable extends KubernetesObject {
  spec?: { [name: string]: JsonValue };
  status?: unknown;
}

/** The template without what belongs to its own cluster. */
function portable(template: DeepReadonly<KubernetesObject>): Portable {
  const copy = decodeJson(encodeJson(template)) as unknown as Portable;
  delete copy.status;
  const metadata = Object.fromEntries(Object.entries(copy.metadata ?? {}).filter(([name]) => ownMetadata.has(name)));
  copy.metadata = metadata;
  delete copy.metadata.annotations?.[lastApplied];
  rulesOf(copy).prune?.(copy);
  return copy;
}

/**
 * The overriders for an object on a cluster, in the order in which they apply: cluster-wide policies first, then policies of the object's
 * namespace, and the most precise selectors last.
 */
function chooseOverriders(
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
