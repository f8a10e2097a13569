import { createHash } from 'node:crypto';
import { type DeepReadonly, encodeJson, type JsonValue, type KubernetesObject, sortKeys } from '#machinery';

/**
 * SHA-256 of an object's JSON with sorted keys, so that the order of fields does not matter. Without `metadata.managedFields`, which not all
 * caches have.
 */
export function objectDigest(object: DeepReadonly<KubernetesObject>): string {
  const { managedFields: _ignored, ...metadata } = object.metadata ?? {};
  return createHash('sha256')
    .update(encodeJson(sortKeys({ ...object, metadata } as unknown as JsonValue)))
    .digest('hex');
}
