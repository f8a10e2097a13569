import { encodeJson } from './json-text';
import { isObject, jsonEquals } from './json-tree';
import { type JsonValue } from './objects';

/** The identity of an element: the value of its merge key, or the element itself. */
function identity(item: JsonValue, mergeKey: string | undefined): JsonValue {
  return mergeKey !== undefined && isObject(item) ? (item[mergeKey] ?? null) : item;
}

/** A value as a map key. Merge keys and the elements of primitive lists are scalars. */
export function tokenOf(value: JsonValue): string {
  if (typeof value === 'string') return `"${value}`;
  if (typeof value !== 'object' || value === null) return String(value);
  return encodeJson(value);
}

/** The identity as a map key. */
function token(item: JsonValue, mergeKey: string | undefined): string {
  return tokenOf(identity(item, mergeKey));
}

/** The position of each element. For duplicates the first one counts. */
export function positions(order: readonly JsonValue[], mergeKey: string | undefined): Map<string, number> {
  const found = new Map<string, number>();
  order.forEach((item, index) => {
    const key = token(item, mergeKey);
    if (!found.has(key)) found.set(key, index);
  });
  return found;
}

/**
 * Orders the elements of a merged list. Elements in the patch keep the patch's order, the others keep the server's. The two
 * sequences are interleaved by the server's order of the elements that it has (upstream's design proposal "preserve order in
 * strategic merge patch").
 */
export function mergeOrder(
  merged: readonly JsonValue[],
  patchOrder: readonly JsonValue[],
  serverOrder: readonly JsonValue[],
  mergeKey: string | undefined,
): JsonValue[] {
  const inPatch = positions(patchOrder, mergeKey);
  const onServer = positions(serverOrder, mergeKey);
  const ranked = merged.map((item) => {
    const key = token(item, mergeKey);
    return { item, patchRank: inPatch.get(key) ?? Infinity, serverRank: onServer.get(key) ?? Infinity };
  });
  const compare = (a: number, b: number): number => (a === b ? 0 : a - b);
  const patched = ranked
    .filter(({ patchRank }) => patchRank < Infinity)
    .sort((a, b) => compare(a.patchRank, b.patchRank));
  const serverOnly = ranked
    .filter(({ patchRank }) => patchRank === Infinity)
    .sort((a, b) => compare(a.serverRank, b.serverRank));
  const result: JsonValue[] = [];
  let next = 0;
  for (const { item, serverRank } of patched) {
    for (let kept = serverOnly[next]; kept !== undefined; kept = serverOnly[++next]) {
      if (serverRank === Infinity || kept.serverRank >= serverRank) break;
      result.push(kept.item);
    }
    result.push(item);
  }
  return result.concat(serverOnly.slice(next).map(({ item }) => item));
}

/** Whether the elements of the patch have the same relative order as in `order`. Ignores deletions. */
export function followsOrder(
  patch: readonly JsonValue[],
  order: readonly JsonValue[],
  mergeKey: string | undefined,
): boolean {
  if (patch.length === 0 || order.length === 0) return true;
  const kept = patch.filter((item) => !(isObject(item) && item.$patch === 'delete'));
  let next = 0;
  for (const item of order) {
    const expected = kept[next];
    if (expected === undefined) break;
    if (jsonEquals(identity(expected, mergeKey), identity(item, mergeKey))) next++;
  }
  return next === kept.length;
}
