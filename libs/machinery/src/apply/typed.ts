import { isObject, type JsonObject } from '../json-tree';
import { appendTo } from '../maps';
import { type JsonValue } from '../objects';
import { type ListSchema, type Schema } from '../schema';
import { type MutableFieldSet } from './field-set';
import { elementOf, ListElementError } from './path-element';

/**
 * How structured-merge-diff sees a schema. Scalars, `any` and atomic values are leaves, which have their owners as a whole. Other
 * objects and associative lists are shared: each field or element has its own owners.
 */

export function isSharedList(schema: Schema | undefined): schema is ListSchema {
  return schema?.type === 'list' && (schema.listType === 'map' || schema.listType === 'set');
}

export function isSharedObject(schema: Schema | undefined): boolean {
  return (schema?.type === 'struct' || schema?.type === 'map') && schema.atomic !== true;
}

/** The schema of a key, or undefined for a field that the schema does not declare. */
export function childSchema(schema: Schema | undefined, key: string): Schema | undefined {
  if (schema?.type === 'map') return schema.values;
  if (schema?.type !== 'struct') return undefined;
  return Object.hasOwn(schema.fields, key) ? schema.fields[key]?.schema : schema.others;
}

/** The elements of a list by path element. Duplicates have several values. Elements without a valid key are skipped. */
export function indexList(items: readonly JsonValue[], schema: ListSchema): Map<string, JsonValue[]> {
  const index = new Map<string, JsonValue[]>();
  for (const item of items) {
    const element = tryElementOf(item, schema);
    if (element !== undefined) appendTo(index, element, item);
  }
  return index;
}

/** Like `elementOf`, but returns undefined for invalid elements. Live objects may have them, and they have no owner. */
export function tryElementOf(item: JsonValue, schema: ListSchema): string | undefined {
  try {
    return elementOf(item, schema);
  } catch (error) {
    if (error instanceof ListElementError) return undefined;
    throw error;
  }
}

/** Adds a node to a set under construction, and marks it as a member. */
function markMember(set: MutableFieldSet, element: string, below: MutableFieldSet): void {
  for (const _ in below) {
    below['.'] = {};
    break;
  }
  set[element] = below;
}

/**
 * The fields in a configuration: leaves, list elements, map entries, and values that are empty or null. An object with fields is
 * not a member itself.
 */
export function toFieldSet(value: JsonValue, schema: Schema): MutableFieldSet {
  const set: MutableFieldSet = {};
  if (isObject(value)) collectObject(set, value, schema);
  return set;
}

function collectObject(set: MutableFieldSet, value: JsonObject, schema: Schema): void {
  for (const key in value) {
    const child = value[key] ?? null;
    const known = childSchema(schema, key);
    const below: MutableFieldSet = {};
    const leaf = collect(below, child, known);
    const empty = child === null || (isObject(child) && Object.keys(child).length === 0);
    if (leaf || empty || schema.type === 'map' || known === undefined) markMember(set, `f:${key}`, below);
    else if (Object.keys(below).length > 0) set[`f:${key}`] = below;
  }
}

/** Collects the fields of a value. Returns true if the value is a leaf. */
function collect(set: MutableFieldSet, value: JsonValue, schema: Schema | undefined): boolean {
  if (schema !== undefined && isSharedObject(schema) && isObject(value)) {
    collectObject(set, value, schema);
    return false;
  }
  if (isSharedList(schema) && Array.isArray(value)) {
    for (const item of value) {
      const element = tryElementOf(item, schema);
      if (element === undefined) continue;
      const below: MutableFieldSet = {};
      collect(below, item, schema.items);
      markMember(set, element, below);
    }
    return false;
  }
  return true;
}
