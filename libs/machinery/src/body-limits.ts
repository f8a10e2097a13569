import { requestEntityTooLarge } from './errors';
import { maximumDepth } from './json-reader';
import { type ApiError } from './status';

/**
 * The number of objects, lists and scalars in a request body. Time and memory grow with this number, much more than with the size in
 * bytes: 3 MiB have room for 1.5 million values, and a CRD of 1 MiB has about 25,000.
 */
export const maximumValues = 100_000;

/** The keys of one object. Each takes several times as long as an element of a list. */
export const maximumKeys = 25_000;

/**
 * The server adds this field to objects, with a value for each of theirs. Its values count for a tenth and its keys are not limited, so
 * that clients can send back what they have read.
 */
export const fieldSetKey = 'fieldsV1';
export const fieldSetWeight = 0.1;

export function tooManyValues(): ApiError {
  return requestEntityTooLarge(`limit is ${maximumValues} values (objects, lists and scalars)`);
}

export function tooManyKeys(): ApiError {
  return requestEntityTooLarge(`limit is ${maximumKeys} keys in one map`);
}

/** Checks a body that was not parsed from JSON. @throws RequestEntityTooLarge */
export function requireWithinLimits(value: unknown): void {
  const { values, keys } = sizeOf(value);
  if (values > maximumValues) throw tooManyValues();
  if (keys > maximumKeys) throw tooManyKeys();
}

/**
 * Keeps an object from growing without bound by patches. It may reach twice the limits of a request, which leaves room for defaults and
 * status. An object that was stored beyond that may stay as large.
 * @throws RequestEntityTooLarge
 */
export function requireBoundedGrowth(patched: unknown, former: unknown): void {
  const { values, keys } = sizeOf(patched);
  if (values <= 2 * maximumValues && keys <= 2 * maximumKeys) return;
  const before = sizeOf(former);
  // Finalizers and conditions can still be added to such an object.
  if (values <= before.values + 1000 && keys <= Math.max(before.keys, 2 * maximumKeys)) return;
  throw requestEntityTooLarge(
    `limit for a patched object is ${2 * maximumValues} values, and ${2 * maximumKeys} keys in one map`,
  );
}

/** The number of values, and of the keys of the widest object. @throws RequestEntityTooLarge if it is nested too deeply */
export function sizeOf(root: unknown): { readonly values: number; readonly keys: number } {
  const size = { values: 0, keys: 0 };
  const visit = (value: unknown, depth: number, weight: number): void => {
    size.values += weight;
    if (typeof value !== 'object' || value === null) return;
    if (depth >= maximumDepth) throw requestEntityTooLarge(`limit is ${maximumDepth} levels of nesting`);
    if (Array.isArray(value)) {
      for (const item of value) visit(item, depth + 1, weight);
      return;
    }
    let keys = 0;
    for (const key in value) {
      keys++;
      visit((value as Record<string, unknown>)[key], depth + 1, key === fieldSetKey ? fieldSetWeight : weight);
    }
    if (weight === 1 && keys > size.keys) size.keys = keys;
  };
  visit(root, 0, 1);
  return size;
}
