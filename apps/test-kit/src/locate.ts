import { type Resource } from '#api';
import { type Discovery } from '#client/discovery';
import { type KubernetesObject, type ObjectKey } from '#machinery';
import { type ObjectRef } from './object-ref';

export interface Location {
  readonly resource: Resource<KubernetesObject>;
  readonly key: ObjectKey;
}

/** Finds the resource and the key of a reference. The object need not exist. */
export async function locate(discovery: Discovery, ref: ObjectRef, defaultNamespace: string): Promise<Location> {
  if (typeof ref !== 'string') {
    const resource = await discovery.ofKind(ref.kind, ref.apiVersion);
    const namespace = resource.namespaced ? (ref.namespace ?? defaultNamespace) : '';
    return { resource, key: { namespace, name: ref.name } };
  }
  const [kind = '', name = '', ...more] = ref.split('/');
  if (name === '' || more.length > 0)
    throw new TypeError(`${JSON.stringify(ref)} is not a valid reference: use 'deployment/web'`);
  const resource = await discovery.byName(kind);
  return { resource, key: { namespace: resource.namespaced ? defaultNamespace : '', name } };
}
