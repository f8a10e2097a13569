import { type DeepReadonly, goQuote, type KubernetesObject } from '#machinery';

const standard = new Set(['kubernetes', 'orphan', 'foregroundDeletion']);

/** Warns of new finalizers without a domain, which may collide with other controllers' finalizers. */
export function finalizerWarnings(
  { metadata }: DeepReadonly<KubernetesObject>,
  old: DeepReadonly<KubernetesObject> | undefined,
): readonly string[] {
  const known = new Set(old?.metadata?.finalizers);
  return [...new Set(metadata?.finalizers)]
    .filter((name) => !known.has(name) && !name.includes('/') && !standard.has(name))
    .sort()
    .map(
      (name) =>
        `metadata.finalizers: ${goQuote(name)}: prefer a domain-qualified finalizer name to avoid accidental conflicts with other finalizer writers`,
    );
}
