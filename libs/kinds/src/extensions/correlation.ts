import { isObject, jsonEquals, type JsonValue } from '#machinery';
import { type Schema } from './schema';

/** Matches new list items to old ones by key. Only possible with `x-kubernetes-list-type: map`. */
export function oldItemFinder(schema: Schema, old: JsonValue | undefined): (item: JsonValue) => JsonValue | undefined {
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  if (schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(old)) return () => undefined;
  return (item) =>
    old.find((other) => isObject(item) && isObject(other) && keys.every((key) => jsonEquals(item[key], other[key])));
}

export function oldMember(old: JsonValue | undefined, name: string): JsonValue | undefined {
  return isObject(old) && Object.hasOwn(old, name) ? old[name] : undefined;
}

/**
 * Whether an update leaves a value as it was. It may then stay invalid, so that a stricter schema does not block
 * changes of other fields (validation ratcheting, KEP-4008).
 */
export function isUnchanged(value: JsonValue, old: JsonValue | undefined): boolean {
  return old !== undefined && jsonEquals(value, old);
}
