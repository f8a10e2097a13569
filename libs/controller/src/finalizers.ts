import { type Resource } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, type KubernetesObject, objectKey, withFinalizer, withoutFinalizer } from '#machinery';

/**
 * Writes a change of an object's finalizers, if there is one. Rejects with Conflict if the object is out of date.
 * @param verb `update` for roles that do not allow `patch`; it needs the complete object
 */
type FinalizerWrite = <T extends KubernetesObject>(
  client: ObjectClient,
  resource: Resource<T>,
  object: DeepReadonly<T>,
  finalizer: string,
  verb?: 'patch' | 'update',
) => Promise<DeepReadonly<T>>;

function writing(change: typeof withFinalizer): FinalizerWrite {
  return async (client, resource, object, finalizer, verb = 'patch') => {
    const changed = change(object, finalizer);
    if (changed === object) return object;
    if (verb === 'update') return client.update(resource, changed);
    const { uid, resourceVersion, finalizers } = changed.metadata ?? {};
    return client.patch(resource, objectKey(object), 'merge', { metadata: { uid, resourceVersion, finalizers } });
  };
}

export const addFinalizer = writing(withFinalizer);
export const removeFinalizer = writing(withoutFinalizer);
