import { badRequest, genericServerResponse, requestEntityTooLarge, unknownError } from './errors';
import { goValue } from './go-text';
import { copyJson, isObject, type JsonObject, setOwn } from './json-tree';
import { patchObject } from './merge-patch';
import { type JsonValue } from './objects';
import { type FieldSchema, type Schema } from './schema';
import { followsOrder, mergeOrder, positions, tokenOf } from './strategic-order';

const directive = '$patch';
const retainKeys = '$retainKeys';
const orderPrefix = '$setElementOrder/';
const deletePrefix = '$deleteFromPrimitiveList/';
const maximumRepeats = 16;

/**
 * Applies a strategic merge patch. Like a merge patch, but it also merges lists whose schema has a merge key, and the patch may
 * contain directives (`$patch`, `$retainKeys`, `$setElementOrder/…`, `$deleteFromPrimitiveList/…`). Returns a new document,
 * which shares unchanged parts with the old one. Throws an `ApiError` with upstream's code and message.
 */
export function applyStrategicMergePatch(document: JsonObject, patch: JsonValue, schema: Schema): JsonObject {
  return mergeObject(document, copyJson(patchObject(patch)), schema);
}

/** Changes `patch`. */
function mergeObject(document: JsonObject, patch: JsonObject, schema: Schema | undefined): JsonObject {
  const marker = patch[directive];
  if (marker !== undefined) return obeyDirective(marker, patch);
  const original = { ...document };
  retain(original, patch);
  mergeOrderedLists(original, patch, schema);
  for (const [name, value] of Object.entries(patch)) {
    const deletion = name.startsWith(deletePrefix);
    const key = deletion ? name.slice(deletePrefix.length) : name;
    if (value === null) {
      delete original[key];
      continue;
    }
    const current = Object.hasOwn(original, key) ? original[key] : undefined;
    if (
      current === undefined ||
      typeof current !== typeof value ||
      Array.isArray(current) !== Array.isArray(value) ||
      current === null
    ) {
      // There is nothing to apply the directive to. Upstream drops the whole object.
      if (isObject(value) && Object.hasOwn(value, directive)) delete original[key];
      else if (!deletion) setOwn(original, key, withoutDirectives(value) ?? null);
      continue;
    }
    setOwn(original, key, mergeValue(current, value, fieldOf(schema, key), deletion));
  }
  return original;
}

function mergeValue(
  current: JsonValue,
  value: JsonValue,
  field: FieldSchema | undefined,
  deletion: boolean,
): JsonValue {
  if (isObject(current) && isObject(value)) {
    return isReplaced(field) ? value : mergeObject(current, value, field?.schema);
  }
  if (Array.isArray(current) && Array.isArray(value)) {
    if (!deletion) return mergeLists(current, value, field);
    const gone = new Set(value.map(tokenOf));
    return current.filter((item) => !gone.has(tokenOf(item)));
  }
  return value;
}

function fieldOf(schema: Schema | undefined, key: string): FieldSchema | undefined {
  if (schema?.type === 'map') return { schema: schema.values, description: '' };
  return schema?.type === 'struct' && Object.hasOwn(schema.fields, key) ? schema.fields[key] : undefined;
}

function isReplaced(field: FieldSchema | undefined): boolean {
  return field?.patchStrategy?.includes('replace') === true;
}

function mergeLists(original: JsonValue[], patch: JsonValue[], field: FieldSchema | undefined): JsonValue[] {
  if (field?.patchStrategy?.includes('merge') !== true) return patch;
  if (original.length === 0 && patch.length === 0) return original;
  const all = [...original, ...patch];
  if (all.some(Array.isArray)) throw genericServerResponse(422);
  if (!all.every(isObject)) {
    const distinct = [...new Map(all.map((item) => [tokenOf(item), item])).values()];
    return mergeOrder(distinct, patch, original, undefined);
  }
  const { patchMergeKey, schema } = field;
  if (patchMergeKey === undefined) throw unknownError(`cannot merge lists without merge key for ${nameOf(schema)}`);
  const { kept, additions } = obeyElementDirectives(original as JsonObject[], patch as JsonObject[], patchMergeKey);
  const items = schema.type === 'list' ? schema.items : undefined;
  const merged = [...kept];
  const indices = positions(merged, patchMergeKey);
  const merges = new Map<string, number>();
  for (const addition of additions) {
    // Like upstream, require the merge key only if there is something to compare it with.
    const key = tokenOf(merged.length === 0 ? (addition[patchMergeKey] ?? null) : keyValue(addition, patchMergeKey));
    const index = indices.get(key) ?? merged.length;
    const found = merged[index];
    indices.set(key, index);
    if (found !== undefined) countMerge(merges, key);
    merged[index] =
      found === undefined ? (withoutDirectives(addition) as JsonObject) : mergeObject(found, { ...addition }, items);
  }
  return mergeOrder(merged, additions, kept, patchMergeKey);
}

/** Each merge copies the element, so a patch that repeats one key would take quadratic time. */
function countMerge(merges: Map<string, number>, key: string): void {
  const count = (merges.get(key) ?? 0) + 1;
  merges.set(key, count);
  if (count <= maximumRepeats) return;
  throw requestEntityTooLarge(`limit is ${maximumRepeats} elements with the same merge key in a list of a patch`);
}

function nameOf(schema: Schema): string {
  const items = schema.type === 'list' ? schema.items : schema;
  return items.type === 'struct' ? (items.name.split('.').at(-1) ?? '') : '';
}

function keyValue(item: JsonObject, mergeKey: string): JsonValue {
  const value = item[mergeKey];
  if (value === undefined) throw unknownError(`map: ${goValue(item)} does not contain declared merge key: ${mergeKey}`);
  return value;
}

/** Applies elements with directives: `$patch: delete` removes the elements with the same key, `$patch: replace` all elements. */
function obeyElementDirectives(
  original: readonly JsonObject[],
  patch: readonly JsonObject[],
  mergeKey: string,
): { kept: JsonObject[]; additions: readonly JsonObject[] } {
  const additions = patch.filter((item) => !Object.hasOwn(item, directive));
  const gone = new Set<string>();
  let replaced = false;
  for (const item of patch) {
    const marker = item[directive];
    if (marker === undefined) continue;
    if (marker === 'delete') gone.add(tokenOf(keyValue(item, mergeKey)));
    else if (marker === 'replace') replaced = true;
    else if (marker === 'merge') throw unknownError('merging lists cannot yet be specified in the patch');
    else throw badDirective(marker, item);
  }
  if (replaced) return { kept: [...additions], additions: [] };
  const isGone = (key: JsonValue | undefined): boolean => key !== undefined && gone.has(tokenOf(key));
  return { kept: original.filter((item) => !isGone(item[mergeKey])), additions };
}

function badDirective(marker: JsonValue, patch: JsonObject): Error {
  return unknownError(`unknown patch type '${goValue(marker)}' in map: '${goValue(patch)}'`);
}

function obeyDirective(marker: JsonValue, patch: JsonObject): JsonObject {
  if (marker === 'delete') return {};
  if (marker !== 'replace') throw badDirective(marker, patch);
  const { [directive]: _, ...rest } = patch;
  return rest;
}

/**
 * Removes fields that `$retainKeys` does not list. Clients use it to switch between members of a union, such as volume sources.
 */
function retain(original: JsonObject, patch: JsonObject): void {
  const keys = patch[retainKeys];
  if (keys === undefined) return;
  delete patch[retainKeys];
  const bad = (): Error => badRequest('invalid patch format of retainKeys');
  if (!Array.isArray(keys)) throw bad();
  const retained = new Set(keys);
  for (const [key, value] of Object.entries(patch)) {
    if (value !== null && !key.startsWith(deletePrefix) && !key.startsWith(orderPrefix) && !retained.has(key))
      throw bad();
  }
  for (const key of Object.keys(original)) if (!retained.has(key)) delete original[key];
}

/** Merges the lists that have a `$setElementOrder` directive, and removes them from the patch. */
function mergeOrderedLists(original: JsonObject, patch: JsonObject, schema: Schema | undefined): void {
  for (const [name, order] of Object.entries(patch)) {
    if (!name.startsWith(orderPrefix)) continue;
    delete patch[name];
    const key = name.slice(orderPrefix.length);
    const [current, change] = [original[key], patch[key]];
    if (!Array.isArray(order)) throw badRequest('invalid patch format of setElementOrder list');
    for (const list of [current, change]) {
      if (list !== undefined && !Array.isArray(list)) throw badRequest('invalid patch format of setElementOrder list');
    }
    const [currentList, changeList] = [(current ?? []) as JsonValue[], (change ?? []) as JsonValue[]];
    const field = fieldOf(schema, key);
    if (!followsOrder(changeList, order, field?.patchMergeKey)) {
      throw unknownError(
        `The order in patch list:\n${goValue(changeList)}\n doesn't match $setElementOrder list:\n${goValue(order)}\n`,
      );
    }
    if (current === undefined && change === undefined) continue;
    const merged =
      change === undefined
        ? currentList
        : current === undefined
          ? (withoutDirectives(changeList) as JsonValue[])
          : mergeLists(currentList, changeList, field);
    setOwn(original, key, mergeOrder(merged, order, currentList, field?.patchMergeKey));
    delete patch[key];
  }
}

/** The value of a part of the patch that has no counterpart in the document: without directives and nulls. */
function withoutDirectives(value: JsonValue): JsonValue | undefined {
  if (Array.isArray(value)) {
    return value
      .filter((item) => !(isObject(item) && Object.hasOwn(item, directive)))
      .map((item) => withoutDirectives(item) ?? null);
  }
  if (!isObject(value)) return value;
  const source = value[directive] === undefined ? value : obeyDirective(value[directive], value);
  const result: JsonObject = {};
  for (const [key, child] of Object.entries(source)) {
    if (child === null || key === retainKeys || key.startsWith(orderPrefix) || key.startsWith(deletePrefix)) continue;
    setOwn(result, key, withoutDirectives(child) ?? null);
  }
  return result;
}
