import { isObject, type JsonObject, type JsonValue } from '#machinery';

/** Removes the managed fields of an object, and of those in a list or table. */
export function withoutManagedFields(value: JsonValue): JsonValue {
  if (!isObject(value)) return value;
  const { metadata, items, rows } = value;
  return {
    ...value,
    ...(isObject(metadata) && { metadata: ownMetadata(metadata) }),
    ...(Array.isArray(items) && { items: items.map(withoutManagedFields) }),
    ...(value.kind === 'Table' && Array.isArray(rows) && { rows: rows.map(withoutFieldsOfRow) }),
  };
}

function withoutFieldsOfRow(row: JsonValue): JsonValue {
  return isObject(row) && isObject(row.object) ? { ...row, object: withoutManagedFields(row.object) } : row;
}

function ownMetadata({ managedFields: _dropped, ...metadata }: JsonObject): JsonObject {
  return metadata;
}
