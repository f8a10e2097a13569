import { encodeJson, type JsonValue, type ScalarSchema, type Schema, type StructSchema } from '#machinery';
import { goFieldsOf } from '../go-fields';
import { type Union, unionOf } from './json-schema-unions';
import { ReverseWriter } from './reverse-writer';

type Json = Readonly<Record<string, JsonValue | undefined>>;
/** Writes a field of a message, with its tag, unless it is not set. */
type WriteField = (writer: ReverseWriter, message: Json) => void;

/** How a single value is encoded: the wire type of its tag, and its content, with a length if it has one. */
interface Codec {
  readonly wireType: 0 | 1 | 2;
  /** `null` and `undefined` are Go's zero value. */
  readonly write: (writer: ReverseWriter, value: JsonValue | undefined) => void;
}

const varintType = 0;
const fixed64Type = 1;
const bytesType = 2;
const noFields: Json = {};

const fieldsBySchema = new WeakMap<StructSchema, readonly WriteField[]>();
const shared = new ReverseWriter();

/**
 * Encodes an object as the Protobuf message of its kind. The bytes match upstream's generated code: fields in the order of
 * their numbers, maps sorted by key, and fields that Go holds by value even if they are zero.
 *
 * `field` is the number of a surrounding message's field: the result then begins with its tag and length.
 */
export function encodeProtobufMessage(message: object, schema: StructSchema, field?: number): Buffer {
  try {
    writeMessage(shared, message as Json, schema);
    if (field !== undefined) {
      shared.varint(shared.size);
      shared.varint(field * 8 + bytesType);
    }
    return shared.copy();
  } finally {
    shared.reset();
  }
}

function writeMessage(writer: ReverseWriter, message: Json, schema: StructSchema): void {
  let fields = fieldsBySchema.get(schema);
  if (fields === undefined) {
    fields = compile(schema.name, schema);
    fieldsBySchema.set(schema, fields);
  }
  for (const write of fields) write(writer, message);
}

/** Fields in descending order, since messages are written from their end. */
function compile(definition: string, schema: StructSchema): readonly WriteField[] {
  return goFieldsOf(definition)
    .sort((a, b) => b.number - a.number)
    .flatMap(({ name, number, isPointer, inline }) => {
      const known = schema.fields[name];
      const union = unionOf(schema, name);
      if (inline !== undefined) return [inlineField(number, compile(inline, schema))];
      if (known === undefined) return [];
      if (union !== undefined) return [unionField(number, name, union)];
      return [fieldWriter(number, name, known.schema, isPointer)];
    });
}

/** A message whose fields are part of the surrounding object in JSON. */
function inlineField(number: number, fields: readonly WriteField[]): WriteField {
  const writeTag = tagWriter(number, bytesType);
  return (writer, message) => {
    const end = writer.size;
    for (const write of fields) write(writer, message);
    writer.varint(writer.size - end);
    writeTag(writer);
  };
}

function fieldWriter(number: number, name: string, schema: Schema, isPointer: boolean): WriteField {
  if (schema.type === 'list') return listField(number, name, codecOf(schema.items));
  if (schema.type === 'map') return mapField(number, name, codecOf(schema.values));
  const { wireType, write } = codecOf(schema);
  const writeTag = tagWriter(number, wireType);
  const isOptional = isPointer || (schema.type === 'string' && schema.format === 'byte');
  return (writer, message) => {
    const value = message[name];
    if (isOptional && (value === undefined || value === null)) return;
    write(writer, value);
    writeTag(writer);
  };
}

function listField(number: number, name: string, { wireType, write }: Codec): WriteField {
  const writeTag = tagWriter(number, wireType);
  return (writer, message) => {
    const list = message[name] as readonly JsonValue[] | null | undefined;
    if (list === undefined || list === null) return;
    for (let index = list.length - 1; index >= 0; index--) {
      write(writer, list[index]);
      writeTag(writer);
    }
  };
}

/** Each entry is a message with the key as field 1 and the value as field 2. */
function mapField(number: number, name: string, { wireType, write }: Codec): WriteField {
  const writeTag = tagWriter(number, bytesType);
  const writeValueTag = tagWriter(2, wireType);
  return (writer, message) => {
    const map = message[name] as Json | null | undefined;
    if (map === undefined || map === null) return;
    const keys = sortedKeys(map);
    for (let index = keys.length - 1; index >= 0; index--) {
      const key = keys[index] ?? '';
      const end = writer.size;
      write(writer, map[key]);
      writeValueTag(writer);
      writer.text(key);
      writer.byte(8 + bytesType);
      writer.varint(writer.size - end);
      writeTag(writer);
    }
  };
}

/** Go compares strings by their UTF-8 bytes, which differs from JavaScript's order only for surrogates. */
function sortedKeys(map: Json): string[] {
  const keys = Object.keys(map);
  if (keys.length < 2) return keys;
  keys.sort();
  return keys.some((key) => surrogate.test(key))
    ? keys.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    : keys;
}

const surrogate = /[\ud800-\udfff]/;

function tagWriter(number: number, wireType: number): (writer: ReverseWriter) => void {
  const tag = number * 8 + wireType;
  return tag < 0x80 ? (writer) => writer.byte(tag) : (writer) => writer.varint(tag);
}

const codecs = new WeakMap<Schema, Codec>();

function codecOf(schema: Schema): Codec {
  let codec = codecs.get(schema);
  if (codec === undefined) {
    codec = createCodec(schema);
    codecs.set(schema, codec);
  }
  return codec;
}

function createCodec(schema: Schema): Codec {
  switch (schema.type) {
    case 'struct':
      return nested((writer, value) => writeMessage(writer, (value as Json | null | undefined) ?? noFields, schema));
    case 'quantity':
      return nested((writer, value) => writeText(writer, 1, (value as string | null | undefined) ?? '0'));
    case 'int-or-string':
      return nested(writeIntOrString);
    case 'any':
      return nested(writeRaw);
    case 'list':
      // Protobuf has no maps of lists. The list is the only field of a message, for example `ExtraValue`.
      return nested((writer, value) => listField(1, 'items', codecOf(schema.items))(writer, { items: value }));
    case 'map':
      throw new TypeError('a map of maps has no Protobuf message');
    default:
      return scalarCodec(schema);
  }
}

function scalarCodec({ type, format }: ScalarSchema): Codec {
  switch (type) {
    case 'boolean':
      return { wireType: varintType, write: (writer, value) => writer.byte(value === true ? 1 : 0) };
    case 'integer':
      return { wireType: varintType, write: (writer, value) => writer.varint((value ?? 0) as number | bigint) };
    case 'number':
      return { wireType: fixed64Type, write: (writer, value) => writer.double(Number(value ?? 0)) };
    case 'string':
      if (format === 'date-time' || format === 'micro-time') return nested(writeTime);
      return format === 'byte'
        ? nested((writer, value) => writer.raw(Buffer.from((value ?? '') as string, 'base64')))
        : { wireType: bytesType, write: (writer, value) => writer.text((value ?? '') as string) };
  }
}

/** A value with its length. */
function nested(write: Codec['write']): Codec {
  return {
    wireType: bytesType,
    write: (writer, value) => {
      const end = writer.size;
      write(writer, value);
      writer.varint(writer.size - end);
    },
  };
}

function writeText(writer: ReverseWriter, number: number, text: string): void {
  writer.text(text);
  writer.byte(number * 8 + bytesType);
}

function writeInteger(writer: ReverseWriter, number: number, value: number | bigint): void {
  writer.varint(value);
  writer.byte(number * 8 + varintType);
}

function writeIntOrString(writer: ReverseWriter, value: JsonValue | undefined): void {
  const isString = typeof value === 'string';
  writeText(writer, 3, isString ? value : '');
  writeInteger(writer, 2, isString ? 0 : ((value ?? 0) as number | bigint));
  writeInteger(writer, 1, isString ? 1 : 0);
}

/** `RawExtension`, `FieldsV1` and `JSON` have JSON text in field 1. */
function writeRaw(writer: ReverseWriter, value: JsonValue | undefined): void {
  if (value !== undefined && value !== null) writeText(writer, 1, encodeJson(value));
}

/** The zero time is an empty message. Go writes whole seconds, and for a `MicroTime` microseconds. */
function writeTime(writer: ReverseWriter, value: JsonValue | undefined): void {
  if (typeof value !== 'string') return;
  if (value !== lastTime.text) {
    const fraction = /\.(\d{1,6})/.exec(value)?.[1] ?? '';
    lastTime = {
      text: value,
      seconds: Math.floor(Date.parse(value) / 1000),
      nanoseconds: Number(fraction.padEnd(6, '0')) * 1000,
    };
  }
  if (lastTime.seconds === zeroSeconds) return;
  writeInteger(writer, 2, lastTime.nanoseconds);
  writeInteger(writer, 1, lastTime.seconds);
}

const zeroSeconds = Date.parse('0001-01-01T00:00:00Z') / 1000;
/** Most times in an object are the same. */
let lastTime = { text: '', seconds: zeroSeconds, nanoseconds: 0 };

/** Writes a field whose message is a union, in the form that `decodeUnion` describes. */
function unionField(number: number, name: string, { type, schema }: Union): WriteField {
  const writeTag = tagWriter(number, bytesType);
  const single = (write: Codec['write']): WriteField => {
    return (writer, message) => {
      const value = message[name];
      if (value === undefined || value === null) return;
      write(writer, value);
      writeTag(writer);
    };
  };
  if (type === 'empty message') return single(nested(() => undefined).write);
  if (type === 'message with strings') return single(codecOf(strings).write);
  const { write: writeSchema } = codecOf(schema);
  const writeMember = (writer: ReverseWriter, member: number, value: JsonValue): void => {
    if (typeof value === 'string') writer.text(value);
    else writeSchema(writer, value);
    writer.byte(member * 8 + bytesType);
  };
  const { write: writeAlternative } = nested((writer, value) => {
    if (type === 'boolean or schema') {
      if (typeof value === 'object' && value !== null) writeMember(writer, 2, value);
      writeInteger(writer, 1, value === false ? 0 : 1);
    } else if (Array.isArray(value)) {
      for (let index = value.length - 1; index >= 0; index--) writeMember(writer, 2, value[index] ?? null);
    } else writeMember(writer, 1, value ?? null);
  });
  return type === 'schemas or strings by name'
    ? mapField(number, name, { wireType: bytesType, write: writeAlternative })
    : single(writeAlternative);
}

const strings: Schema = { type: 'list', items: { type: 'string' } };
