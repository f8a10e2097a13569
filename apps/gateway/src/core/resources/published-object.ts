import { resources } from '#api';
import { type DeepReadonly, type KubernetesObject, type ObjectMeta } from '#machinery';
import { type ServedResource } from './served-resource';

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * The object as it is published on the bus. Of Secrets only the metadata is published, for garbage collection.
 * Components that need the contents read them with their own permissions.
 */
export function publishedObject(
  resource: ServedResource,
  object: DeepReadonly<KubernetesObject>,
): DeepReadonly<KubernetesObject> {
  if (resource.definition !== resources.secrets) return object;
  const { apiVersion, kind, metadata } = object;
  return { apiVersion, kind, metadata: withoutLastApplied(metadata) };
}

/** Removes the annotation in which kubectl keeps the applied object, including the contents of Secrets. */
function withoutLastApplied(metadata: DeepReadonly<ObjectMeta> | undefined): DeepReadonly<ObjectMeta> | undefined {
  if (metadata?.annotations?.[lastApplied] === undefined) return metadata;
  const { [lastApplied]: _hidden, ...annotations } = metadata.annotations;
  return { ...metadata, annotations };
}
