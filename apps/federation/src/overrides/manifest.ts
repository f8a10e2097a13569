import { type Cluster } from '#api/federation';
import { type DeepReadonly, encodeJson, decodeJson, type JsonValue, type KubernetesObject } from '#machinery';
import { type OverridePolicy } from '../api/types';
import { rulesOf } from '../kinds/kind-rules';
import { applyOverriders } from './apply-overriders';
import { chooseOverriders } from './choose-overriders';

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
