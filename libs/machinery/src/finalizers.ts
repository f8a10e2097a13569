import { type DeepReadonly, type KubernetesObject } from './objects';

export function hasFinalizer(object: DeepReadonly<KubernetesObject>, finalizer: string): boolean {
  return object.metadata?.finalizers?.includes(finalizer) === true;
}

/** A copy with the finalizer, or the object itself if it has it already. */
export function withFinalizer<T extends DeepReadonly<KubernetesObject>>(object: T, finalizer: string): T {
  if (hasFinalizer(object, finalizer)) return object;
  const finalizers = [...(object.metadata?.finalizers ?? []), finalizer];
  return { ...object, metadata: { ...object.metadata, finalizers } };
}

/** A copy without the finalizer, or the object itself if it does not have it. */
export function withoutFinalizer<T extends DeepReadonly<KubernetesObject>>(object: T, finalizer: string): T {
  if (!hasFinalizer(object, finalizer)) return object;
  const finalizers = object.metadata?.finalizers?.filter((other) => other !== finalizer);
  return { ...object, metadata: { ...object.metadata, finalizers } };
}
