import { schemaFor } from '#api';
import { type DeepReadonly, type JsonObject, kindOf, type KubernetesObject, type StructSchema } from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';
import { expectedOf } from '../../core/codec/request-checks';
import { decodeObject } from '../../core/codec/decode-body';
import { type AdmissionRequest } from '../admission';

/** Decodes a changed object, sets its defaults, and puts it in place of the request's. @throws ApiError if it is invalid */
export function replaceObject(request: AdmissionRequest, value: JsonObject): void {
  const { object } = request;
  if (object === undefined) return;
  const next = decoded(request, object, value);
  // The registry continues to use the same object.
  for (const key of Object.keys(object)) Reflect.deleteProperty(object, key);
  Object.assign(object, next);
}

/** The schema of an object in a request. The body of a subresource has one of its own. */
export function schemaOf({ definition, schema }: ServedResource, object: DeepReadonly<KubernetesObject>): StructSchema {
  const { group, version, kind } = kindOf(object);
  return kind === definition.kind ? schema : schemaFor(group, version, kind);
}

function decoded(request: AdmissionRequest, object: KubernetesObject, value: JsonObject): KubernetesObject {
  const { resource, operation } = request;
  // The options of a connection have no schema.
  if (operation === 'CONNECT') return value;
  const warn = (text: string): void => request.warn(text);
  const { group, version, kind } = kindOf(object);
  if (kind !== resource.definition.kind) {
    return decodeObject(value, { group, version, kind, schema: schemaOf(resource, object) }, 'Ignore', warn);
  }
  const next = decodeObject(value, expectedOf(resource), 'Ignore', warn);
  resource.strategy.setDefaults?.(next);
  return next;
}
