import { type Ingress, type PodSpec, type StatefulSet } from '#api';
import { podConfigMapNames, podSecretNames } from '#kinds';
import { type DeepReadonly } from '#machinery';

/** Kinds of the core group that follow the objects that refer to them. */
export const dependencyKinds = ['ConfigMap', 'Secret', 'ServiceAccount', 'PersistentVolumeClaim'] as const;

/** Names of objects in the same namespace. */
export type Dependencies = Partial<Record<(typeof dependencyKinds)[number], Iterable<string | undefined>>>;

export function podDependencies(spec: DeepReadonly<PodSpec> | undefined): Dependencies {
  if (spec === undefined) return {};
  return {
    ConfigMap: podConfigMapNames(spec),
    Secret: podSecretNames(spec),
    ServiceAccount: [spec.serviceAccountName],
    PersistentVolumeClaim: spec.volumes?.map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName),
  };
}

/** A claim that is named like a claim template is a placeholder: the member's controller creates the real ones. */
export function statefulSetDependencies({ spec }: DeepReadonly<StatefulSet>): Dependencies {
  const { PersistentVolumeClaim: claims = [], ...others } = podDependencies(spec?.template.spec);
  const placeholders = spec?.volumeClaimTemplates?.map(({ metadata }) => metadata?.name) ?? [];
  return { ...others, PersistentVolumeClaim: [...claims].filter((name) => !placeholders.includes(name)) };
}

export function ingressDependencies({ spec }: DeepReadonly<Ingress>): Dependencies {
  return { Secret: spec?.tls?.map(({ secretName }) => secretName) };
}
