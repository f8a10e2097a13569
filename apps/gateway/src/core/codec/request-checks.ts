import { type KubernetesObject, badRequest } from '#machinery';
import { type Expected } from './decode-body';
import { type ServedResource } from '../resources/served-resource';

/** The kind and schema that a request body for the resource must have. */
export function expectedOf(resource: ServedResource): Expected {
  const { group, version, kind } = resource.definition;
  return { group, version, kind, schema: resource.schema, isCustom: resource.isCustom };
}

/** @throws BadRequest unless the object's name equals the name in the path */
export function checkName(object: KubernetesObject, name: string): void {
  const given = object.metadata?.name ?? '';
  if (given === '') {
    throw badRequest(`the name of the object (${name} based on URL) was undeterminable: name must be provided`);
  }
  if (given !== name) {
    throw badRequest(`the name of the object (${given}) does not match the name on the URL (${name})`);
  }
}

/** Sets the namespace from the path if the object has none. @throws BadRequest if the object has another one */
export function checkNamespace(object: KubernetesObject, resource: ServedResource, namespace: string): void {
  const meta = (object.metadata ??= {});
  if (!resource.definition.namespaced) return;
  if (meta.namespace === undefined || meta.namespace === '') meta.namespace = namespace;
  else if (meta.namespace !== namespace) {
    throw badRequest('the namespace of the provided object does not match the namespace sent on the request');
  }
}
