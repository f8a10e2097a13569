import { type JsonValue, setOwn, type StructSchema } from '#machinery';
import { readFields } from './wire-reader';

/**
 * A field that JSON and Protobuf represent differently. Example: `items` of `JSONSchemaProps` is a schema or a list of schemas. JSON
 * has that value itself, Protobuf a message with one field for each case. `schema` is the schema of the surrounding message.
 */
export interface Union {
  readonly type:
    | 'schema or schemas'
    | 'boolean or schema'
    | 'schemas or strings by name'
    | 'empty message'
    | 'message with strings';
  readonly schema: StructSchema;
}

const unions: Readonly<Record<string, Union['type']>> = {
  'JSONSchemaProps.items': 'schema or schemas',
  'JSONSchemaProps.additionalItems': 'boolean or schema',
  'JSONSchemaProps.additionalProperties': 'boolean or schema',
  'JSONSchemaProps.dependencies': 'schemas or strings by name',
  'CustomResourceSubresources.status': 'empty message',
  'APIResource.verbs': 'message with strings',
};

/** The union of a field. Undefined for ordinary fields. */
export function unionOf(schema: StructSchema, field: string): Union | undefined {
  const type = unions[`${schema.name.slice(schema.name.lastIndexOf('.') + 1)}.${field}`];
  return type === undefined ? undefined : { type, schema };
}

type DecodeMessage = (bytes: Buffer, schema: StructSchema) => JsonValue;

/** Decodes one occurrence of the field into `result`. */
export function decodeUnion(
  result: Record<string, JsonValue>,
  field: string,
  union: Union,
  message: Buffer,
  decode: DecodeMessage,
): void {
  if (union.type === 'empty message') result[field] = {};
  else if (union.type === 'message with strings') {
    result[field] = [...readFields(message)].map(({ value }) =>
      value.type === 'bytes' ? value.value.toString('utf8') : '',
    );
  } else if (union.type === 'schemas or strings by name') {
    const [key, value] = readFields(message);
    if (key?.value.type !== 'bytes' || value?.value.type !== 'bytes') return;
    const entries = (result[field] ??= {}) as Record<string, JsonValue>;
    setOwn(entries, key.value.value.toString('utf8'), decodeAlternative(value.value.value, union, decode));
  } else result[field] = decodeAlternative(message, union, decode);
}

/**
 * Decodes a union. `items` has a schema in field 1 or schemas in field 2, `dependencies` a schema in field 1 or property names in
 * field 2. The others have a boolean in field 1 and a schema in field 2.
 */
function decodeAlternative(message: Buffer, { type, schema }: Union, decode: DecodeMessage): JsonValue {
  let isAllowed = false;
  const list: JsonValue[] = [];
  for (const { number, value } of readFields(message)) {
    if (value.type === 'varint') isAllowed = value.value !== 0;
    else if (value.type !== 'bytes') continue;
    else if (number === 1 || type === 'boolean or schema') return decode(value.value, schema);
    else list.push(type === 'schemas or strings by name' ? value.value.toString('utf8') : decode(value.value, schema));
  }
  return type === 'boolean or schema' ? isAllowed : list;
}
