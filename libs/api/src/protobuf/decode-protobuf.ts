import {
  ApiError,
  formatTime,
  type JsonValue,
  maximumValues,
  parseJson,
  requireWithinLimits,
  type Schema,
  setOwn,
  type StructSchema,
  tooManyValues,
} from '#machinery';
import { goFieldsOf } from '../go-fields';
import { decodeUnion, type Union, unionOf } from './json-schema-unions';
import { FieldReader, ProtobufError } from './wire-reader';

type JsonObject = Record<string, JsonValue>;

/** How to decode a field. */
type Target =
  | {
      readonly field: string;
      readonly schema: Schema;
      /** Go holds the field by pointer. It is then on the wire only if it is set, and may be zero. */
      readonly isPointer: boolean;
    }
  /** In JSON the fields of this message are part of the surrounding object. */
  | { readonly inline: ReadonlyMap<number, Target> }
  | { readonly field: string; readonly union: Union };

const MAX_DEPTH = 100;
/** An entry of a map has three fields, and Go also sends fields that are not set. */
const MAX_FIELDS = 3 * maximumValues;
const targetsBySchema = new WeakMap<StructSchema, ReadonlyMap<number, Target>>();

/** The place of a message in a body. Stops the decoding of bodies that are nested too deeply, or have too many fields. */
class Scope {
  constructor(
    private readonly depth = 0,
    private readonly total = { fields: 0 },
  ) {
    if (depth > MAX_DEPTH) throw new ProtobufError('proto: nested too deeply');
  }

  nested(): Scope {
    return new Scope(this.depth + 1, this.total);
  }

  count(fields: number): void {
    if ((this.total.fields += fields) > MAX_FIELDS) throw tooManyValues();
  }

  /** Moves to the next field, and counts it. False at the end of the message. */
  next(fields: FieldReader): boolean {
    if (!fields.next()) return false;
    this.count(1);
    return true;
  }
}

/**
 * Turns a Protobuf message into the equivalent JSON value. Unknown fields are dropped, as upstream does. Throws `ProtobufError`
 * on malformed input, and a 413 beyond the limits of a request body.
 */
export function decodeProtobufMessage(message: Buffer, schema: StructSchema): JsonObject {
  const result = decodeMessage(new FieldReader(message), schema, new Scope());
  requireWithinLimits(result);
  return result;
}

function decodeMessage(fields: FieldReader, schema: StructSchema, scope: Scope): JsonObject {
  const result: JsonObject = {};
  decodeInto(result, fields, targetsOf(schema), scope);
  return result;
}

function decodeInto(result: JsonObject, fields: FieldReader, targets: ReadonlyMap<number, Target>, scope: Scope): void {
  while (scope.next(fields)) {
    const target = targets.get(fields.number);
    if (target === undefined) continue;
    if ('inline' in target) decodeInto(result, fields.message(), target.inline, scope.nested());
    else if ('union' in target) {
      decodeUnion(result, target.field, target.union, fields.content(), (bytes, schema) =>
        decodeMessage(new FieldReader(bytes), schema, scope.nested()),
      );
    } else decodeField(result, target, fields, scope);
  }
}

function decodeField(
  result: JsonObject,
  { field, schema, isPointer }: Extract<Target, { schema: Schema }>,
  value: FieldReader,
  scope: Scope,
): void {
  if (schema.type === 'list') {
    const list = (result[field] ??= []) as JsonValue[];
    if (schema.items.type === 'integer' && value.hasBytes) {
      for (const integer of value.packedIntegers()) {
        scope.count(1);
        list.push(integer);
      }
    } else list.push(decodeValueOf(schema.items, value, scope));
  } else if (schema.type === 'map') {
    const map = (result[field] ??= {}) as JsonObject;
    const [key, entry] = decodeEntry(schema.values, value.message(), scope);
    setOwn(map, key, entry);
  } else if (schema.type === 'struct') {
    // If a message occurs several times, its occurrences are merged.
    decodeInto((result[field] ??= {}) as JsonObject, value.message(), targetsOf(schema), scope.nested());
  } else {
    const decoded = decodeValueOf(schema, value, scope);
    // Go always writes fields that it holds by value. A zero value means that the field is not set.
    if (isPointer || !isZero(decoded, schema)) result[field] = decoded;
  }
}

function isZero(value: JsonValue, { type }: Schema): boolean {
  const isScalar = type === 'string' || type === 'integer' || type === 'number' || type === 'boolean';
  return value === null || (isScalar && (value === '' || value === 0 || value === false));
}

/** Decodes a map entry, which is a message with the key as field 1 and the value as field 2. */
function decodeEntry(schema: Schema, entry: FieldReader, scope: Scope): [string, JsonValue] {
  let key = '';
  let decoded: JsonValue = schema.type === 'list' ? [] : '';
  while (scope.next(entry)) {
    if (entry.number === 1) key = entry.text();
    else if (entry.number !== 2) continue;
    else if (schema.type === 'list') decoded = decodeWrappedList(schema.items, entry.message(), scope);
    else decoded = decodeValueOf(schema, entry, scope);
  }
  return [key, decoded];
}

/** Protobuf has no maps of lists. The list is the only field of a message, for example `ExtraValue`. */
function decodeWrappedList(items: Schema, fields: FieldReader, scope: Scope): JsonValue[] {
  const list: JsonValue[] = [];
  while (scope.next(fields)) list.push(decodeValueOf(items, fields, scope.nested()));
  return list;
}

/** Decodes the reader's current field. */
function decodeValueOf(schema: Schema, value: FieldReader, scope: Scope): JsonValue {
  switch (schema.type) {
    case 'struct':
      return decodeMessage(value.message(), schema, scope.nested());
    case 'quantity':
      return firstString(value.message());
    case 'int-or-string':
      return decodeIntOrString(value.message());
    case 'any':
      return decodeRaw(value.message());
    case 'boolean':
      return value.integer() !== 0;
    case 'integer':
      return value.integer();
    case 'number':
      return value.double();
    case 'string':
      return decodeString(schema.format, value);
    default:
      throw new ProtobufError(`proto: unexpected ${schema.type}`);
  }
}

function decodeString(format: string | undefined, value: FieldReader): JsonValue {
  if (format === 'byte') return value.text('base64');
  if (format !== 'date-time' && format !== 'micro-time') return value.text();
  // Go writes the zero time as an empty message; in JSON it is null.
  if (value.isEmpty) return null;
  let seconds = 0;
  let nanos = 0;
  for (const fields = value.message(); fields.next();) {
    if (fields.number === 1) seconds = Number(fields.integer());
    else if (fields.number === 2) nanos = Number(fields.integer());
  }
  const isValid = Math.abs(seconds) <= 8.64e12 && nanos >= 0 && nanos < 1e9;
  if (!isValid) throw new ProtobufError('proto: time out of range');
  const time = formatTime(seconds * 1000);
  if (format === 'date-time') return time;
  return time.replace('Z', `.${String(Math.floor(nanos / 1000)).padStart(6, '0')}Z`);
}

function decodeIntOrString(fields: FieldReader): JsonValue {
  let isString = false;
  let text = '';
  let integer: JsonValue = 0;
  while (fields.next()) {
    if (fields.number === 1) isString = fields.integer() === 1;
    else if (fields.number === 2) integer = fields.integer();
    else if (fields.number === 3) text = fields.text();
  }
  return isString ? text : integer;
}

/** Decodes `RawExtension`, `FieldsV1` and `JSON`, which have JSON text in field 1. */
function decodeRaw(fields: FieldReader): JsonValue {
  const text = firstString(fields);
  if (text === '') return null;
  try {
    return parseJson(text).value;
  } catch (error) {
    if (error instanceof ApiError) throw error;
    throw new ProtobufError('proto: raw field is not JSON');
  }
}

function firstString(fields: FieldReader): string {
  while (fields.next()) if (fields.number === 1) return fields.text();
  return '';
}

function targetsOf(schema: StructSchema): ReadonlyMap<number, Target> {
  let targets = targetsBySchema.get(schema);
  if (targets === undefined) {
    targets = compile(schema.name, schema);
    targetsBySchema.set(schema, targets);
  }
  return targets;
}

function compile(definition: string, schema: StructSchema): ReadonlyMap<number, Target> {
  const targets = new Map<number, Target>();
  for (const { name, number, isPointer, inline } of goFieldsOf(definition)) {
    const known = schema.fields[name];
    const union = unionOf(schema, name);
    if (inline !== undefined) targets.set(number, { inline: compile(inline, schema) });
    else if (union !== undefined) targets.set(number, { field: name, union });
    else if (known !== undefined) {
      // Bytes are on the wire only if they are set, like pointers.
      const isBytes = known.schema.type === 'string' && known.schema.format === 'byte';
      targets.set(number, { field: name, schema: known.schema, isPointer: isPointer || isBytes });
    }
  }
  return targets;
}
