import { type JSONSchemaProps } from '#api';
import { type DeepReadonly, FieldPath } from '#machinery';

export type Schema = DeepReadonly<JSONSchemaProps>;

/** Whether a field that may also contain a boolean or a list contains a schema. */
export function isSchema(value: Schema | boolean | readonly Schema[] | undefined): value is Schema {
  return typeof value === 'object' && (value as Schema | null) !== null && !Array.isArray(value);
}

/** The subschemas in `allOf`, `anyOf`, `oneOf` and `not`, with their paths. */
export function conditionsOf(schema: Schema, path: FieldPath): (readonly [Schema, FieldPath])[] {
  const parts = (['allOf', 'anyOf', 'oneOf'] as const).flatMap((list) =>
    (schema[list] ?? []).map((part, index) => [part, path.child(list).index(index)] as const),
  );
  return schema.not === undefined ? parts : [...parts, [schema.not, path.child('not')]];
}

/** The schemas of fields. In CRDs stored by older versions one can be null, which Go reads as an empty schema. */
export function propertiesOf({ properties = {} }: Schema): (readonly [name: string, Schema])[] {
  return Object.entries<Schema | null>(properties).map(([name, property]) => [name, property ?? {}]);
}

/** The subschemas of fields and items, with their paths. */
export function membersOf(schema: Schema, path: FieldPath): (readonly [Schema, FieldPath])[] {
  const { additionalProperties, items } = schema;
  return [
    ...propertiesOf(schema).map(([name, property]) => [property, path.child('properties').key(name)] as const),
    ...(isSchema(additionalProperties) ? [[additionalProperties, path.child('additionalProperties')] as const] : []),
    ...(isSchema(items) ? [[items, path.child('items')] as const] : []),
  ];
}

/** A schema and all its subschemas. */
export function* allSchemas(schema: Schema): Generator<Schema> {
  const pending = [schema];
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    yield next;
    for (const [child] of childrenOf(next, FieldPath.root)) pending.push(child);
  }
}

export function childrenOf(schema: Schema, path: FieldPath): (readonly [Schema, FieldPath])[] {
  return [...membersOf(schema, path), ...conditionsOf(schema, path)];
}
