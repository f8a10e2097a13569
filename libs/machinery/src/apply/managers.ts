import { compareText, goQuote } from '../go-text';
import { type DeepReadonly, type JsonValue, type ManagedFieldsEntry } from '../objects';
import { difference, emptySet, type FieldSet, fieldSetOf, parseFieldSet, sortedSet, union } from './field-set';

/** An entry of `metadata.managedFields`: a manager and the fields that it owns. */
export interface FieldManager {
  readonly manager: string;
  readonly operation: 'Apply' | 'Update';
  readonly apiVersion: string;
  readonly subresource: string;
  /** RFC 3339. Undefined for a manager that never changed a value, and in entries that clients wrote without a time. */
  readonly time: string | undefined;
  readonly fields: FieldSet;
}

/** Managers by `managerId`, in the order of the entries. */
export type FieldManagers = ReadonlyMap<string, FieldManager>;

/** Metadata without ownership, because the server controls it. */
const stripped = union(
  fieldSetOf('apiVersion', 'kind', 'metadata', 'metadata.name', 'metadata.namespace', 'metadata.creationTimestamp'),
  fieldSetOf(
    'metadata.selfLink',
    'metadata.uid',
    'metadata.clusterName',
    'metadata.generation',
    'metadata.managedFields',
    'metadata.resourceVersion',
  ),
);

export function strip(fields: FieldSet): FieldSet {
  return difference(fields, stripped);
}

/** The identity of a manager. The version is part of it for updates, but not for server-side apply. */
export function managerId({
  manager,
  operation,
  apiVersion,
  subresource,
}: Omit<FieldManager, 'time' | 'fields'>): string {
  return JSON.stringify([manager, operation, operation === 'Apply' ? '' : apiVersion, subresource]);
}

/**
 * Parses `metadata.managedFields`. Undefined if an entry is invalid; all entries are dropped then. Of several entries with the
 * same identity the last one counts.
 */
export function readManagers(entries: DeepReadonly<ManagedFieldsEntry[]> | undefined): FieldManagers | undefined {
  const managers = new Map<string, FieldManager>();
  for (const entry of entries ?? []) {
    const { operation, manager = '', apiVersion = '', subresource = '', time } = entry;
    if (operation !== 'Apply' && operation !== 'Update') return undefined;
    const fields = parseFieldSet(entry.fieldsV1 as JsonValue | undefined);
    if (fields === undefined || (entry.fieldsType !== undefined && entry.fieldsType !== 'FieldsV1')) return undefined;
    const read: FieldManager = { manager, operation, apiVersion, subresource, time, fields };
    managers.set(managerId(read), read);
  }
  return managers;
}

/**
 * The entries for `metadata.managedFields`: server-side apply before updates, then by time and name. Undefined if there are none.
 */
export function writeManagers(managers: FieldManagers): ManagedFieldsEntry[] | undefined {
  if (managers.size === 0) return undefined;
  return [...managers.values()].sort(byPrecedence).map(entryOf);
}

export function entryOf(owner: FieldManager): ManagedFieldsEntry {
  const { manager, operation, apiVersion, subresource, time, fields } = owner;
  return {
    manager,
    operation,
    apiVersion,
    ...(time === undefined ? {} : { time }),
    fieldsType: 'FieldsV1',
    fieldsV1: sortedSet(fields),
    ...(subresource === '' ? {} : { subresource }),
  };
}

function byPrecedence(a: FieldManager, b: FieldManager): number {
  return (
    compareText(a.operation, b.operation) ||
    compareText(a.time ?? '', b.time ?? '') ||
    compareText(a.manager, b.manager) ||
    compareText(a.apiVersion, b.apiVersion) ||
    compareText(a.subresource, b.subresource)
  );
}

/** Upstream's limit for entries of updates. */
const maximumUpdaters = 10;

/** Merges the oldest updates of each version into one entry, so that the number of entries is limited. */
export function capManagers(managers: FieldManagers): FieldManagers {
  const updaters = [...managers].filter(([, { operation }]) => operation === 'Update');
  let excess = updaters.length - maximumUpdaters;
  if (excess <= 0) return managers;
  const capped = new Map(managers);
  const oldestOfVersion = new Map<string, string>();
  updaters.sort(([a, left], [b, right]) => compareText(left.time ?? '', right.time ?? '') || compareText(a, b));
  for (const [id, updater] of updaters) {
    if (excess <= 0) break;
    const { apiVersion, time, fields } = updater;
    const bucket = { manager: 'ancient-changes', operation: 'Update', apiVersion, subresource: '', time } as const;
    const bucketId = managerId(bucket);
    const oldest = oldestOfVersion.get(apiVersion);
    if (oldest === undefined) {
      oldestOfVersion.set(apiVersion, id);
      continue;
    }
    const ancient = capped.get(bucketId) ?? capped.get(oldest);
    if (!capped.has(bucketId)) capped.delete(oldest);
    capped.delete(id);
    capped.set(bucketId, { ...bucket, fields: union(fields, ancient?.fields ?? emptySet) });
    excess--;
  }
  return capped;
}

/** The manager in messages about conflicts: `"kubectl" with subresource "scale" using apps/v1`. */
export function formatManager({ manager, operation, apiVersion, subresource }: FieldManager): string {
  const name = subresource === '' ? goQuote(manager) : `${goQuote(manager)} with subresource ${goQuote(subresource)}`;
  return operation === 'Update' ? `${name} using ${apiVersion}` : name;
}
