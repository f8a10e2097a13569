import { isRounded } from './json-text';
import { type DeepReadonly } from './objects';

type Container = Record<string | number, unknown>;

/**
 * Freezes a value deeply, and replaces its parts with equal ones of two similar values. The versions of an object, and the pods of a
 * workload, are mostly equal, so that sharing saves most of their memory. Does not look into parts that are frozen already.
 * @param first a former result of this function or of `decodeFrozenJson`; the same for `second`
 * @returns undefined if encoding and decoding would change the value. Parts of it may then be frozen
 */
export function freezeShared<T>(value: T, first?: unknown, second?: unknown): DeepReadonly<T> | undefined {
  return share(value, first, second) as DeepReadonly<T> | undefined;
}

function share(value: unknown, first: unknown, second: unknown): unknown {
  switch (typeof value) {
    case 'string':
      // Return the existing string, so that the new copy can be garbage collected.
      if (value === first) return first;
      return value === second ? second : value;
    case 'number':
      return isRounded(value) ? undefined : value;
    case 'bigint':
      return isRounded(Number(value)) && BigInt.asIntN(64, value) === value ? value : undefined;
    case 'boolean':
      return value;
    case 'object':
      if (value === null || value === first || value === second || Object.isFrozen(value)) return value;
      return Array.isArray(value)
        ? shareList(value, asList(first), asList(second))
        : shareObject(value as Container, asObject(first), asObject(second));
    default:
      return undefined;
  }
}

function shareList(list: unknown[], first: unknown[] | undefined, second: unknown[] | undefined): unknown {
  let equalsFirst = first?.length === list.length;
  let equalsSecond = second?.length === list.length;
  for (let index = 0; index < list.length; index++) {
    const a = first?.[index];
    const b = second?.[index];
    const item = share(list[index], a, b);
    if (item === undefined) return undefined;
    list[index] = item;
    equalsFirst &&= item === a;
    equalsSecond &&= item === b;
  }
  if (equalsFirst) return first;
  return equalsSecond ? second : Object.freeze(list);
}

function shareObject(object: Container, first: Container | undefined, second: Container | undefined): unknown {
  let equalsFirst = first !== undefined;
  let equalsSecond = second !== undefined;
  const keys = Object.keys(object);
  for (const key of keys) {
    // Reading `__proto__` from `first` or `second` could return Object.prototype, which must not be shared.
    const isPrototype = key === '__proto__';
    const a = isPrototype ? undefined : first?.[key];
    const b = isPrototype ? undefined : second?.[key];
    const child = share(object[key], a, b);
    if (child === undefined) return undefined;
    if (child === a || child === b) object[key] = child;
    equalsFirst &&= child === a;
    equalsSecond &&= child === b;
  }
  if (equalsFirst && hasKeys(first, keys)) return first;
  return equalsSecond && hasKeys(second, keys) ? second : Object.freeze(object);
}

/** Whether the object has exactly these keys in this order. Key order is visible in the encoded JSON. */
function hasKeys(object: Container | undefined, keys: readonly string[]): boolean {
  let count = 0;
  for (const key in object) if (key !== keys[count++]) return false;
  return count === keys.length;
}

function asList(value: unknown): unknown[] | undefined {
  return Array.isArray(value) ? value : undefined;
}

function asObject(value: unknown): Container | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Container) : undefined;
}
