import { isSchema, type Schema } from '#kinds';
import { encodeJson, field, type FieldError, FieldPath, isObject, type JsonValue } from '#machinery';

/** Reports duplicates in lists of the types `set` and `map`. */
export function validateListTypes(value: JsonValue, schema: Schema | undefined, path = FieldPath.root): FieldError[] {
  if (schema === undefined) return [];
  const { properties = {}, additionalProperties } = schema;
  if (Array.isArray(value)) {
    const items = isSchema(schema.items) ? schema.items : undefined;
    return [
      ...duplicates(value, schema, path),
      ...value.flatMap((item, index) => validateListTypes(item, items, path.index(index))),
    ];
  }
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([name, member]) => {
    if (Object.hasOwn(properties, name)) return validateListTypes(member, properties[name], path.child(name));
    return isSchema(additionalProperties) ? validateListTypes(member, additionalProperties, path.key(name)) : [];
  });
}

function duplicates(items: readonly JsonValue[], schema: Schema, path: FieldPath): FieldError[] {
  const listType = schema['x-kubernetes-list-type'];
  if (listType !== 'set' && listType !== 'map') return [];
  const identities = items.map((item) => (listType === 'set' ? item : keysOf(item, schema)));
  const seen = new Map<string, number>();
  return identities.flatMap((identity, index) => {
    const text = encodeJson(sorted(identity));
    const earlier = seen.get(text) ?? 0;
    seen.set(text, earlier + 1);
    // Like upstream, report each value once.
    return earlier === 1 ? [field.duplicate(path.index(index), identity)] : [];
  });
}

/** The value with the fields of its objects in one order. */
function sorted(value: JsonValue): JsonValue {
  if (Array.isArray(value)) return value.map(sorted);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.keys(value)
      .sort()
      .map((name) => [name, sorted(value[name] ?? null)]),
  );
}

/** The fields that identify an element of a map, with their defaults. */
function keysOf(item: JsonValue, schema: Schema): JsonValue {
  if (!isObject(item)) return item;
  const { properties = {} } = isSchema(schema.items) ? schema.items : {};
  const keys = [...(schema['x-kubernetes-list-map-keys'] ?? [])].sort();
  const found = keys.flatMap((key) => {
    const value = item[key] ?? (properties[key]?.default as JsonValue | undefined);
    return value === undefined ? [] : [[key, value] as const];
  });
  return Object.fromEntries(found);
}
