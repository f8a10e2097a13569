import { isSchema, type Schema } from '#kinds';
import { copyJson, encodeJson, isObject, type JsonValue, setOwn } from '#machinery';

/** No object of this size can be stored. */
export const maximumDefaultBytes = 3 << 20;

/**
 * Sets the defaults of a schema in a value. A null in a field that is not nullable counts as absent: it is replaced with the
 * default, or removed.
 * @returns false if the defaults would add more than `maximumDefaultBytes`; the value then has only some of them
 */
export function applyDefaults(root: JsonValue, rootSchema: Schema | undefined): boolean {
  let added = 0;
  const copyDefault = (schema: Schema, name = ''): JsonValue => {
    added += name.length + sizeOfDefault(schema);
    return added > maximumDefaultBytes ? null : (copyJson(schema.default) as JsonValue);
  };
  const visit = (value: JsonValue, schema: Schema | undefined): void => {
    if (schema === undefined || added > maximumDefaultBytes) return;
    if (Array.isArray(value)) {
      const items = isSchema(schema.items) ? schema.items : undefined;
      value.forEach((item, index) => {
        if (isAbsent(item, items) && items?.default !== undefined) value[index] = copyDefault(items);
        visit(value[index] ?? null, items);
      });
      return;
    }
    if (!isObject(value)) return;
    const { properties = {}, additionalProperties } = schema;
    for (const [name, property] of defaultedProperties(schema)) {
      if (Object.hasOwn(value, name) && !isAbsent(value[name], property)) continue;
      setOwn(value, name, copyDefault(property, name));
    }
    for (const name of Object.keys(value)) {
      const found = Object.hasOwn(properties, name) ? properties[name] : undefined;
      const member = found ?? (isSchema(additionalProperties) ? additionalProperties : undefined);
      if (!isAbsent(value[name], member)) visit(value[name] ?? null, member);
      else if (member?.default === undefined) Reflect.deleteProperty(value, name);
      else {
        setOwn(value, name, copyDefault(member));
        visit(value[name] ?? null, member);
      }
    }
  };
  visit(root, rootSchema);
  return added <= maximumDefaultBytes;
}

/** The schema of a list's items is visited once for each item. */
function bySchema<T>(compute: (schema: Schema) => T): (schema: Schema) => T {
  const known = new WeakMap<Schema, T>();
  return (schema) => {
    if (!known.has(schema)) known.set(schema, compute(schema));
    return known.get(schema) as T;
  };
}

const defaultedProperties = bySchema(({ properties = {} }) =>
  Object.entries(properties).filter(([, property]) => property.default !== undefined),
);

/** With the quotes, the colon and the comma of its field. */
const sizeOfDefault = bySchema((schema) => encodeJson(schema.default).length + 4);

function isAbsent(value: JsonValue | undefined, schema: Schema | undefined): boolean {
  return value === null && schema !== undefined && schema.nullable !== true;
}
