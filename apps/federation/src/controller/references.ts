import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type PropagationPolicy, type ResourceSelector } from '../api/types';
import { dependencyKinds } from '../kinds/dependencies';
import { rulesOf } from '../kinds/kind-rules';
import { type ObjectReference } from './object-reference';

/** Selects what may follow a workload, if a policy demands that. */
export function dependencySelectors(policies: readonly DeepReadonly<PropagationPolicy>[]): ResourceSelector[] {
  return policies.some(propagatesDependencies) ? dependencyKinds.map((kind) => ({ apiVersion: 'v1', kind })) : [];
}

export function propagatesDependencies({ spec }: DeepReadonly<PropagationPolicy>): boolean {
  return spec.propagateDeps === true || spec.association === true;
}

/** A policy, or what results from it for the objects that its workloads refer to. */
export type PlacingPolicy = DeepReadonly<PropagationPolicy> & { readonly isFollowed?: true };

/** A policy for an object that workloads refer to: it goes wherever they are. */
export function followingPolicy(
  policy: DeepReadonly<PropagationPolicy>,
  clusterNames: readonly string[],
): PlacingPolicy {
  const placement = { clusterAffinity: { clusterNames }, clusterTolerations: [{ operator: 'Exists' }] };
  return { ...policy, spec: { ...policy.spec, placement }, isFollowed: true };
}

export function isDependency({ apiVersion, kind }: DeepReadonly<KubernetesObject>): boolean {
  return apiVersion === 'v1' && dependencyKinds.some((one) => one === kind);
}

/** What an object refers to in its namespace. */
export function dependenciesOf(workload: DeepReadonly<KubernetesObject>): ObjectReference[] {
  const names = rulesOf(workload).dependencies?.(workload) ?? {};
  const namespace = workload.metadata?.namespace ?? '';
  return dependencyKinds.flatMap((kind) =>
    [...new Set(names[kind])].flatMap((name) => (name ? [{ apiVersion: 'v1', kind, namespace, name }] : [])),
  );
}
