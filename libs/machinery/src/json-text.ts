import { type JsonNode, JsonSyntaxError, readJsonNodes, valueOfNode } from './json-reader';
import { type DeepReadonly, type JsonValue } from './objects';

/**
 * Lossless JSON. `JSON.parse` rounds integers beyond 2^53; here they become bigints. Nearly all texts have no such integers, and
 * take the fast path through `JSON.parse` and `JSON.stringify`.
 */

/** A parsed request body. */
export interface ParsedText {
  readonly value: JsonValue;
  /** The full content of a JSON text with duplicate keys. `value` has only the last one of each. */
  readonly nodes?: JsonNode;
  /** Messages for the duplicate keys of a YAML text: `line 4: key "a" already set in map`. */
  readonly yamlDuplicates?: readonly string[];
}

/** Parses JSON. Throws `SyntaxError`. Use `parseJson` for request bodies. */
export function decodeJson(text: string): JsonValue {
  const value = JSON.parse(text) as JsonValue;
  return inspect(value, Infinity).isExact ? value : valueOfNode(readJsonNodes(text, Infinity));
}

export interface FrozenJsonOptions<T> {
  /** Called with the value before it is frozen, and may change it. */
  readonly prepare?: (value: T) => void;
  /** Throw a `RangeError` if the value has more levels. Default: no limit. */
  readonly depthLimit?: number;
}

/** Like `decodeJson`, but returns a deeply frozen value. */
export function decodeFrozenJson<T extends object>(text: string, options: FrozenJsonOptions<T> = {}): DeepReadonly<T> {
  const { prepare, depthLimit = Infinity } = options;
  const finish = (value: T): boolean => {
    prepare?.(value);
    return freezeExact(value, depthLimit);
  };
  const value = JSON.parse(text) as T;
  if (finish(value)) return value as DeepReadonly<T>;
  const exact = valueOfNode(readJsonNodes(text, depthLimit)) as T;
  finish(exact);
  return exact as DeepReadonly<T>;
}

/** Freezes a fresh value. False if it has integers that `JSON.parse` may have rounded. */
function freezeExact(value: object, levels: number): boolean {
  if (levels <= 0) throw new RangeError('nested too deeply');
  let isExact = true;
  for (const key in value) {
    const child = (value as Record<string, unknown>)[key];
    if (typeof child === 'object') {
      if (child !== null && !freezeExact(child, levels - 1)) isExact = false;
    } else if (typeof child === 'number' && isRounded(child)) isExact = false;
  }
  Object.freeze(value);
  return isExact;
}

/** Whether the number is outside the safe integer range, where `JSON.parse` loses precision. */
export function isRounded(value: number): boolean {
  return value > Number.MAX_SAFE_INTEGER || value < -Number.MAX_SAFE_INTEGER;
}

/** Counts the keys of a value, and looks for integers that `JSON.parse` may have rounded. Throws `JsonSyntaxError`. */
export function inspect(root: JsonValue, depthLimit: number): { readonly keys: number; readonly isExact: boolean } {
  let keys = 0;
  let isExact = true;
  const visit = (value: JsonValue, depth: number): void => {
    if (typeof value === 'number') {
      if (isRounded(value)) isExact = false;
      return;
    }
    if (typeof value !== 'object' || value === null) return;
    if (depth >= depthLimit) throw new JsonSyntaxError('exceeded max depth');
    if (Array.isArray(value)) {
      for (const item of value) visit(item, depth + 1);
      return;
    }
    for (const key in value) {
      keys++;
      visit(value[key] ?? null, depth + 1);
    }
  };
  visit(root, 0);
  return { keys, isExact };
}

/** `JSON.stringify` for values that may have bigints. Integers outside int64 are written as doubles, as Go does. */
export function encodeJson(value: unknown, indent = 0): string {
  try {
    return JSON.stringify(value, undefined, indent);
  } catch (error) {
    // `JSON.stringify` rejects bigints. Other errors, such as cycles, are bugs of the caller.
    if (/BigInt/.test(String(error))) return write(value, ' '.repeat(indent), '\n') ?? '';
    throw error;
  }
}

/** Returns undefined for values that JSON omits. `margin` is the line break and indentation before the closing bracket. */
function write(value: unknown, indent: string, margin: string): string | undefined {
  if (typeof value === 'bigint') return String(BigInt.asIntN(64, value) === value ? value : Number(value));
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const [outer, inner] = indent === '' ? ['', ''] : [margin, margin + indent];
  const join = (parts: readonly string[], [open, close]: readonly [string, string]): string =>
    parts.length === 0 ? open + close : `${open}${inner}${parts.join(`,${inner}`)}${outer}${close}`;
  if (Array.isArray(value)) {
    return join(
      value.map((item) => write(item, indent, inner) ?? 'null'),
      ['[', ']'],
    );
  }
  const colon = indent === '' ? ':' : ': ';
  const members = Object.entries(value).flatMap(([key, child]) => {
    const text = write(child, indent, inner);
    return text === undefined ? [] : [`${JSON.stringify(key)}${colon}${text}`];
  });
  return join(members, ['{', '}']);
}
