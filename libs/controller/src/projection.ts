import { type Resource } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';

/** What caches keep of the objects of one resource, as the `Transform` of controller-runtime's caches. */
export interface Projection {
  readonly resource: Resource<KubernetesObject>;
  /** Must keep name, namespace, UID and resourceVersion, and may return the same value for parts that are equal. */
  readonly keep: (object: DeepReadonly<KubernetesObject>) => DeepReadonly<KubernetesObject>;
  /**
   * The gateway's name for this projection. It then sends only these fields, and only when they change, so resource versions may be old.
   * Informers with a selector stay complete.
   */
  readonly view?: string;
}

export function projection<T extends KubernetesObject>(
  resource: Resource<T>,
  keep: (object: DeepReadonly<T>) => DeepReadonly<T>,
): Projection {
  return { resource, keep } as unknown as Projection;
}
