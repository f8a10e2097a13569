import { type FieldError } from './field-error';
import { goNumber, goQuote, shorten } from './go-text';
import { goJsonKind, goTypeName } from './go-types';
import { setOwn } from './json-tree';
import { type JsonValue } from './objects';
import { decodeBase64, DecodeError, decodeIntOrString, decodeQuantity, decodeTime, isIntegerOf } from './scalars';
import { type FieldSchema, type ScalarSchema, type Schema, type StructSchema } from './schema';

/** The result of `decodeValue`. */
export interface Decoded {
  /** A new value; the input is not changed. */
  readonly value: JsonValue;
  /** `unknown field "spec.foo"`, in document order, at most 100. These fields are not part of the value. */
  readonly strictErrors: readonly string[];
}

const maximumStrictErrors = 100;
const maximumEmptyCollections = 100;

/** `{}` or `[]` by path, for each decoded value from which empty lists and maps were removed. */
const emptyCollections = new WeakMap<object, ReadonlyMap<string, string>>();

/**
 * Returns the value that Go writes after decoding the JSON into the type. Unknown fields, nulls and empty optional lists and maps
 * are removed; quantities, times and base64 get their canonical form. Throws `DecodeError` with Go's message for the first value
 * of a wrong type.
 */
export function decodeValue(value: JsonValue, schema: Schema): Decoded {
  const decoder = new Decoder();
  const decoded = decoder.decode(value, schema) ?? null;
  if (decoder.empty !== undefined && typeof decoded === 'object' && decoded !== null) {
    emptyCollections.set(decoded, decoder.empty);
  }
  return { value: decoded, strictErrors: decoder.strictErrors };
}

/** Go distinguishes empty lists and maps from absent ones in errors: `Invalid value: {}` and `Invalid value: null`. */
export function showEmptyCollections(decoded: object, errors: readonly FieldError[]): readonly FieldError[] {
  const empty = emptyCollections.get(decoded);
  if (empty === undefined) return errors;
  return errors.map((error) => {
    const shown = empty.get(error.valueAt ?? error.field);
    return shown === undefined
      ? error
      : { ...error, message: error.message.replace(/^Invalid value: null\b/, () => `Invalid value: ${shown}`) };
  });
}

/** The JSON of Go's zero value: structs held by value are present, other optional fields are not. */
export function zeroStruct(schema: StructSchema): Record<string, JsonValue> {
  const zero: Record<string, JsonValue> = {};
  fillIn(zero, schema);
  return zero;
}

class Decoder {
  readonly strictErrors: string[] = [];
  empty: Map<string, string> | undefined;
  /** Path from the root: field names, list indices, and map keys with a NUL prefix. Formatted only for errors. */
  private readonly path: (string | number)[] = [];
  private struct: StructSchema | undefined;

  decode(value: JsonValue, schema: Schema): JsonValue | undefined {
    if (value === null) return undefined;
    switch (schema.type) {
      case 'any':
        return schema.objects === undefined ? value : this.decodeUnion(value, schema.objects);
      case 'quantity':
        return decodeQuantity(value);
      case 'int-or-string':
        return decodeIntOrString(value);
      case 'struct':
        return this.decodeStruct(value, schema);
      case 'map': {
        if (typeof value !== 'object' || Array.isArray(value)) return this.mismatch(value, schema);
        const map: Record<string, JsonValue> = {};
        for (const key of Object.keys(value))
          setOwn(map, key, this.element(`\0${key}`, value[key] ?? null, schema.values));
        return map;
      }
      case 'list':
        if (!Array.isArray(value)) return this.mismatch(value, schema);
        return value.map((item, index) => this.element(index, item, schema.items));
      default:
        return this.scalar(value, schema);
    }
  }

  /** Go decodes a union with a decoder of its own, which does not report unknown fields. */
  private decodeUnion(value: JsonValue, schema: StructSchema): JsonValue {
    const reported = this.strictErrors.length;
    const decode = (one: JsonValue): JsonValue =>
      typeof one === 'object' ? this.decodeStruct(one ?? {}, schema) : one;
    const decoded = Array.isArray(value) ? value.map(decode) : decode(value);
    this.strictErrors.length = reported;
    return decoded;
  }

  private decodeStruct(value: JsonValue, schema: StructSchema): JsonValue {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return this.mismatch(value, schema);
    if (schema.unstructured === true) return this.prune(value, schema) ?? null;
    const outer = this.struct;
    this.struct = schema;
    const result: Record<string, JsonValue> = {};
    for (const key of Object.keys(value)) {
      const field = Object.hasOwn(schema.fields, key) ? schema.fields[key] : undefined;
      this.path.push(key);
      if (field === undefined) this.reportUnknown();
      else {
        const decoded = this.decode(value[key] ?? null, field.schema);
        if (decoded !== undefined) {
          if (!isOmitted(decoded, field)) result[key] = decoded;
          else if (typeof decoded === 'object') this.reportEmpty(decoded);
        }
      }
      this.path.pop();
    }
    this.struct = outer;
    fillIn(result, schema);
    return result;
  }

  /** Removes the unknown fields of a custom resource. Undefined for an absent value. */
  private prune(value: JsonValue, schema: Schema): JsonValue | undefined {
    // `metadata`.
    if (schema.type === 'struct' && schema.unstructured !== true) return this.decode(value, schema);
    if (value === null || typeof value !== 'object') return value;
    if (Array.isArray(value)) {
      return schema.type === 'list'
        ? value.map((item, index) => this.pruneAt(index, item, schema.items) ?? null)
        : value;
    }
    if (schema.type !== 'struct' && (schema.type !== 'map' || schema.deduced === true)) return value;
    const result: Record<string, JsonValue> = {};
    for (const key of Object.keys(value)) {
      const child = schema.type === 'map' ? schema.values : fieldOf(schema, key);
      const kept = child === undefined ? this.unknownAt(key) : this.pruneAt(key, value[key] ?? null, child);
      if (kept !== undefined) setOwn(result, key, kept);
    }
    return result;
  }

  private pruneAt(step: string | number, value: JsonValue, schema: Schema): JsonValue | undefined {
    this.path.push(step);
    const kept = this.prune(value, schema);
    this.path.pop();
    return kept;
  }

  private unknownAt(key: string): undefined {
    this.path.push(key);
    this.reportUnknown();
    this.path.pop();
  }

  /** Decodes an element of a list or map. For null Go stores the zero value of the type, with no bytes as empty bytes. */
  private element(step: string | number, value: JsonValue, schema: Schema): JsonValue {
    this.path.push(step);
    const isBytes = schema.type === 'string' && schema.format === 'byte';
    const decoded = this.decode(value, schema) ?? (isBytes ? '' : zeroOf(schema));
    this.path.pop();
    return decoded;
  }

  private scalar(value: JsonValue, schema: ScalarSchema): JsonValue {
    switch (schema.type) {
      case 'string':
        if (schema.format === 'date-time' || schema.format === 'micro-time') {
          return decodeTime(value, schema.format === 'micro-time');
        }
        if (typeof value !== 'string') return this.mismatch(value, schema);
        return schema.format === 'byte' ? decodeBase64(value) : value;
      case 'boolean':
        return typeof value === 'boolean' ? value : this.mismatch(value, schema);
      case 'integer':
        if (typeof value !== 'number' && typeof value !== 'bigint') return this.mismatch(value, schema);
        return isIntegerOf(value, schema.format ?? 'int64')
          ? value
          : this.mismatch(value, schema, `number ${goNumber(value)}`);
      case 'number':
        if (typeof value === 'bigint') return Number(value);
        return typeof value === 'number' ? value : this.mismatch(value, schema);
    }
  }

  private mismatch(value: JsonValue, schema: Schema, kind = goJsonKind(value)): never {
    const struct = this.struct?.name.split('.').at(-1);
    // Go's message has neither list indices nor map keys.
    const fields = this.path.filter((step) => typeof step === 'string' && !step.startsWith('\0'));
    const target =
      struct === undefined || fields.length === 0 ? 'Go value' : `Go struct field ${struct}.${fields.join('.')}`;
    throw new DecodeError(`json: cannot unmarshal ${kind} into ${target} of type ${goTypeName(schema)}`);
  }

  private reportUnknown(): void {
    if (this.strictErrors.length < maximumStrictErrors) {
      this.strictErrors.push(`unknown field ${goQuote(this.formatPath())}`);
    }
  }

  private reportEmpty(collection: JsonValue): void {
    this.empty ??= new Map();
    if (this.empty.size < maximumEmptyCollections) {
      this.empty.set(this.formatPath(), Array.isArray(collection) ? '[]' : '{}');
    }
  }

  private formatPath(): string {
    const steps = this.path.map((step) =>
      typeof step === 'number' ? `[${step}]` : `.${shorten(step).replace(/^\0/, '')}`,
    );
    return shorten(steps.join('').replace(/^\./, ''));
  }
}

function fieldOf({ fields, others }: StructSchema, key: string): Schema | undefined {
  return Object.hasOwn(fields, key) ? fields[key]?.schema : others;
}

/** Go's `omitempty`. Required fields are written even if they are empty. */
function isOmitted(value: JsonValue, { schema, required, written, omitEmpty, omitZero }: FieldSchema): boolean {
  if ((required === true && omitEmpty !== true) || written === true) return false;
  if (schema.type === 'list') return Array.isArray(value) && value.length === 0;
  if (schema.type === 'map') return typeof value === 'object' && value !== null && isEmptyObject(value);
  return (
    omitZero === true &&
    (value === '' || value === 0 || value === false || (schema.type === 'quantity' && value === '0'))
  );
}

export function isEmptyObject(value: object): boolean {
  for (const _ in value) return false;
  return true;
}

/** Fields that Go always writes, even if they are not set. */
const alwaysWritten = new WeakMap<StructSchema, readonly (readonly [string, FieldSchema])[]>();

function fillIn(value: Record<string, JsonValue>, schema: StructSchema): void {
  let fields = alwaysWritten.get(schema);
  if (fields === undefined) {
    fields = Object.entries(schema.fields).filter(([, field]) => isAlwaysWritten(field));
    alwaysWritten.set(schema, fields);
  }
  for (const [name, field] of fields) if (value[name] === undefined) value[name] = zeroOfField(field);
}

function isAlwaysWritten({ schema, embedded, written, required, omitEmpty }: FieldSchema): boolean {
  if (embedded === true || written === true) return true;
  return required === true && omitEmpty !== true && schema.type !== 'struct';
}

/** Go holds structs by pointer unless they are embedded. */
function zeroOfField({ schema, embedded }: FieldSchema): JsonValue {
  return schema.type === 'struct' && embedded !== true ? null : zeroOf(schema);
}

/** Go encodes nil slices, nil maps and zero times as null. */
function zeroOf(schema: Schema): JsonValue {
  switch (schema.type) {
    case 'string':
      return schema.format === 'date-time' || schema.format === 'micro-time' || schema.format === 'byte' ? null : '';
    case 'integer':
    case 'number':
    case 'int-or-string':
      return 0;
    case 'boolean':
      return false;
    case 'quantity':
      return '0';
    case 'struct':
      return zeroStruct(schema);
    default:
      return null;
  }
}
