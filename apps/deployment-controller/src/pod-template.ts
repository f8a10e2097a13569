import { type Deployment, type PodTemplateSpec, type ReplicaSet } from '#api';
import { deepEqualSemantic } from '#controller';
import { type DeepReadonly } from '#machinery';

/** Label that distinguishes the pods of different revisions. */
export const hashLabel = 'pod-template-hash';

type Template = DeepReadonly<PodTemplateSpec> | undefined;

/** Compares templates without the hash label, which other versions of this controller may compute differently. */
export function isSameTemplate(a: Template, b: Template): boolean {
  return deepEqualSemantic(withoutHash(a), withoutHash(b));
}

/** The oldest set with the Deployment's template, as upstream. There can only be several after an adoption. */
export function findNewReplicaSet(
  deployment: DeepReadonly<Deployment>,
  oldestFirst: readonly DeepReadonly<ReplicaSet>[],
): DeepReadonly<ReplicaSet> | undefined {
  return oldestFirst.find((set) => isSameTemplate(set.spec?.template, deployment.spec?.template));
}

function withoutHash(template: Template): Template {
  if (template?.metadata?.labels?.[hashLabel] === undefined) return template;
  const { [hashLabel]: _hash, ...labels } = template.metadata.labels;
  return { ...template, metadata: { ...template.metadata, labels } };
}
