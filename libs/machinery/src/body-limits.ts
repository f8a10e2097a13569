import { requestEntityTooLarge } from './errors';
import { maximumDepth } from './json-reader';
import { isObject } from './json-tree';
import { type ApiError } from './status';

/**
 * The number of objects, lists and scalars in a request body. Time and memory grow with this number, much more than with the size in
 * bytes: 3 MiB have room for 1.5 million values, and a CRD of 1 MiB has about 25,000.
 */
export const maximumValues = 100_000;

/** The keys of one object, and the objects in one list. Each takes several times as long as a scalar in a list. */
export const maximumEntries = 25_000;

/**
 * The server adds this field to objects, with a value for each of theirs. Its values count for a tenth and its keys are not limited, so
 * that clients can send back what they have read.
 */
export const fieldSetKey = 'fieldsV1';
export const fieldSetWeight = 0.1;

export function tooManyValues(): ApiError {
  return requestEntityTooLarge(`limit is ${maximumValues} values (objects, lists and scalars)`);
}

export function tooManyEntries(): ApiError {
  return requestEntityTooLarge(`limit is ${maximumEntries} keys in one map, or objects in one list`);
}

/** Checks a body that was not parsed from JSON. @throws RequestEntityTooLarge */
export function requireWithinLimits(value: unknown): void {
  const { values, entries } = sizeOf(value);
  if (values > maximumValues) throw tooManyValues();
  if (entries > maximumEntries) throw tooManyEntries();
}

/**
 * Keeps an object from growing without bound by patches. It may reach twice the limits of a request, which leaves room for defaults and
 * status. An object that was stored beyond that may stay as large.
 * @throws RequestEntityTooLarge
 */
export function requireBoundedGrowth(patched: unknown, former: unknown): void {
  const { values, entries } = sizeOf(patched);
  if (values <= 2 * maximumValues && entries <= 2 * maximumEntries) return;
  const before = sizeOf(former);
  // Finalizers and conditions can still be added to such an object.
  if (values <= before.values + 1000 && entries <= Math.max(before.entries, 2 * maximumEntries)) return;
  throw requestEntityTooLarge(
    `limit for a patched object is ${2 * maximumValues} values, and ${2 * maximumEntries} entries of one map or list`,
  );
}

/** The number of values, and the largest number of keys in an object or objects in a list. @throws RequestEntityTooLarge if it is nested too deeply */
export function sizeOf(root: unknown): { readonly values: number; readonly entries: number } {
  const size = { values: 0, entries: 0 };
  const visit = (value: unknown, depth: number, weight: number): void => {
    size.values += weight;
    if (typeof value !== 'object' || value === null) return;
    if (depth >= maximumDepth) throw requestEntityTooLarge(`limit is ${maximumDepth} levels of nesting`);
    let entries = 0;
    if (Array.isArray(value)) {
      for (const item of value) {
        if (isObject(item)) entries++;
        visit(item, depth + 1, weight);
      }
    } else {
      // Not `for…in`: see `jsonEquals`.
      for (const key of Object.keys(value)) {
        entries++;
        visit((value as Record<string, unknown>)[key], depth + 1, key === fieldSetKey ? fieldSetWeight : weight);
      }
    }
    if (weight === 1 && entries > size.entries) size.entries = entries;
  };
  visit(root, 0, 1);
  return size;
}
