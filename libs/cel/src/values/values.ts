import { isObject } from '#machinery';
import { isNumber, plain, Uint } from './numbers';
import { Duration, Timestamp } from './times';

/** The value of an optional field or of `optional.none()`. */
export class Optional {
  static readonly none = new Optional(undefined);

  private constructor(private readonly content: { readonly value: unknown } | undefined) {}

  static of(value: unknown): Optional {
    return new Optional({ value });
  }

  get hasValue(): boolean {
    return this.content !== undefined;
  }

  /** @throws RangeError if there is none */
  get value(): unknown {
    if (this.content === undefined) throw new RangeError('optional.none() dereference');
    return this.content.value;
  }
}

/** The value of `type(x)`, and of names such as `string`. */
export class TypeValue {
  constructor(readonly name: string) {}
}

/** A value of a type that Kubernetes adds, such as a quantity. */
export abstract class Extension {
  abstract readonly typeName: string;
  /** For the cost of functions. */
  get size(): number {
    return 1;
  }

  /** @param other any value */
  abstract equals(other: unknown): boolean;
}

/** Objects of the API are plain objects. Expressions create `Map`s, whose keys may also be numbers and booleans. */
export type CelMap = Readonly<Record<string, unknown>> | ReadonlyMap<unknown, unknown>;

export function isMap(value: unknown): value is CelMap {
  if (value instanceof Map) return true;
  if (!isObject(value)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** The key under which a `Map` holds an entry. Numbers of different types are equal. */
export function keyOf(key: unknown): unknown {
  if (!isNumber(key)) return key;
  const number = plain(key);
  return typeof number === 'number' && Number.isInteger(number) ? BigInt(number) : number;
}

export function hasKey(map: CelMap, key: unknown): boolean {
  return map instanceof Map ? map.has(keyOf(key)) : typeof key === 'string' && Object.hasOwn(map, key);
}

export function valueOf(map: CelMap, key: unknown): unknown {
  return map instanceof Map ? map.get(keyOf(key)) : (map as Record<string, unknown>)[String(key)];
}

export function keysOf(map: CelMap): readonly unknown[] {
  return map instanceof Map ? [...map.keys()] : Object.keys(map);
}

/** What `size()` returns for values that have one; 1 for others. */
export function sizeOf(value: unknown): number {
  if (typeof value === 'string') return codePoints(value);
  if (Array.isArray(value) || value instanceof Uint8Array) return value.length;
  if (value instanceof Map) return value.size;
  if (value instanceof Optional) return value.hasValue ? sizeOf(value.value) : 1;
  if (value instanceof Extension) return value.size;
  return isMap(value) ? Object.keys(value).length : 1;
}

function codePoints(text: string): number {
  let count = text.length;
  for (let index = 0; index < text.length - 1; index++) {
    if ((text.charCodeAt(index) & 0xfc00) === 0xd800 && (text.charCodeAt(index + 1) & 0xfc00) === 0xdc00) count -= 1;
  }
  return count;
}

/** The type of a value by its name in expressions. */
export function typeName(value: unknown): string {
  switch (typeof value) {
    case 'bigint':
      return 'int';
    case 'number':
      return 'double';
    case 'string':
      return 'string';
    case 'boolean':
      return 'bool';
    default:
  }
  if (value === null || value === undefined) return 'null_type';
  if (Array.isArray(value)) return 'list';
  if (value instanceof Uint8Array) return 'bytes';
  if (value instanceof Uint) return 'uint';
  if (value instanceof Timestamp) return 'google.protobuf.Timestamp';
  if (value instanceof Duration) return 'google.protobuf.Duration';
  if (value instanceof Optional) return 'optional_type';
  if (value instanceof TypeValue) return 'type';
  return value instanceof Extension ? value.typeName : 'map';
}

/** Equality of any two values. Numbers of different types are equal if they have the same value. */
export function equals(a: unknown, b: unknown): boolean {
  if (isNumber(a) && isNumber(b)) {
    return compare(a, b) === 0;
  }
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return (a ?? null) === (b ?? null);
  if (Array.isArray(a) || Array.isArray(b)) {
    return (
      Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, index) => equals(item, b[index]))
    );
  }
  if (a instanceof Uint8Array) return b instanceof Uint8Array && Buffer.compare(a, b) === 0;
  if (a instanceof Timestamp) return b instanceof Timestamp && a.nanos === b.nanos;
  if (a instanceof Duration) return b instanceof Duration && a.nanos === b.nanos;
  if (a instanceof TypeValue) return b instanceof TypeValue && a.name === b.name;
  if (a instanceof Optional) {
    if (!(b instanceof Optional) || a.hasValue !== b.hasValue) return false;
    return !a.hasValue || equals(a.value, b.value);
  }
  if (isMap(a)) {
    return (
      isMap(b) &&
      sizeOf(a) === sizeOf(b) &&
      keysOf(a).every((key) => hasKey(b, key) && equals(valueOf(a, key), valueOf(b, key)))
    );
  }
  return a instanceof Extension && a.equals(b);
}

/** Less than zero if the first value is less. Undefined for values that have no order. */
export function compare(a: unknown, b: unknown): number | undefined {
  if (isNumber(a) && isNumber(b)) {
    const [left, right] = [plain(a), plain(b)];
    // Like cel-go, round an integer to compare it with a double.
    return typeof left === typeof right ? order(left, right) : order(Number(left), Number(right));
  }
  if (typeof a === 'string' && typeof b === 'string') return Buffer.compare(Buffer.from(a), Buffer.from(b));
  if (typeof a === 'boolean' && typeof b === 'boolean') return order(Number(a), Number(b));
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b);
  if (a instanceof Timestamp && b instanceof Timestamp) return order(a.nanos, b.nanos);
  if (a instanceof Duration && b instanceof Duration) return order(a.nanos, b.nanos);
  return undefined;
}

function order(a: bigint | number, b: bigint | number): number {
  if (a < b) return -1;
  if (a > b) return 1;
  return a <= b ? 0 : Number.NaN;
}
