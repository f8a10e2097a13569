import { type Steps } from '../steps';
import { aggregateConflicts, type Conflict } from './conflicts';
import { unknownError, badRequest } from '../errors';
import { zeroStruct } from '../decode';
import { decodeJson, encodeJson } from '../json-text';
import { jsonEquals, type JsonObject } from '../json-tree';
import { formatKind, kindOf } from '../kinds';
import { type DeepReadonly, type JsonValue, type KubernetesObject } from '../objects';
import { type StructSchema } from '../schema';
import { compareObjects } from './compare';
import { difference, emptySet, type FieldSet, isEmptySet, recursiveDifference, setEquals } from './field-set';
import {
  capManagers,
  type FieldManager,
  type FieldManagers,
  managerId,
  readManagers,
  strip,
  writeManagers,
} from './managers';
import { mergeTyped } from './merge-typed';
import { hasUntrackedPart, prune } from './prune';
import { toFieldSet } from './typed';
import {
  comparer,
  conflictsWith,
  type Managed,
  releaseFields,
  trackUpdate,
  withManagers,
  type WriteContext,
} from './updater';
import { validateTyped } from './validate-typed';

export interface ApplyOptions extends WriteContext {
  /** `fieldManager` of the request. */
  readonly manager: string;
  /** Take over fields of other managers instead of failing with a conflict. */
  readonly force: boolean;
  /**
   * Decodes, defaults and converts the merged object. Ownership is computed from the result, so that defaults do not count as
   * changes.
   */
  readonly normalize: (merged: JsonObject) => DeepReadonly<KubernetesObject>;
}

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * Server-side apply. `config` is the object in the request, neither decoded nor defaulted. `live` is undefined if the object does
 * not exist. Returns the object to store, with its managed fields. Throws an `ApiError`: 409 with a cause for each conflicting
 * field, 500 for a configuration that does not match the schema.
 */
export function* applyConfiguration(
  live: DeepReadonly<KubernetesObject> | undefined,
  config: DeepReadonly<JsonObject>,
  options: ApplyOptions,
): Steps<DeepReadonly<KubernetesObject>> {
  const object = config as DeepReadonly<Managed>;
  if (object.metadata?.managedFields !== undefined && object.metadata.managedFields !== null) {
    throw badRequest('metadata.managedFields must be nil');
  }
  const problem = validateTyped(config as JsonValue, options.schema);
  if (problem !== undefined) {
    const { namespace = '', name = '' } = object.metadata ?? {};
    throw unknownError(
      `failed to create typed patch object (${namespace}/${name}; ${formatKind(kindOf(object))}): ${problem}`,
    );
  }
  const before = live ?? zeroStruct(options.schema);
  let managers = readManagers(live?.metadata?.managedFields) ?? new Map<string, FieldManager>();
  if (managers.size === 0 && live !== undefined) {
    const empty = zeroStruct(options.schema) as DeepReadonly<Managed>;
    managers = yield* trackUpdate(empty, before, managers, 'before-first-apply', { ...options, subresource: '' });
  }
  yield;
  const result = yield* mergeAndTrack(before, object, managers, options);
  yield;
  const applied = withManagers(result.object, writeManagers(result.managers));
  return options.manager === 'kubectl' ? syncLastApplied(applied, object) : applied;
}

interface Applied {
  readonly object: DeepReadonly<KubernetesObject>;
  readonly managers: FieldManagers;
}

function* mergeAndTrack(
  live: DeepReadonly<Managed>,
  config: DeepReadonly<Managed>,
  managers: FieldManagers,
  options: ApplyOptions,
): Steps<Applied> {
  const { schema, apiVersion, subresource, resetFields } = options;
  const applier = { manager: options.manager, operation: 'Apply', apiVersion, subresource } as const;
  const id = managerId(applier);
  const last = managers.get(id);
  const named = toFieldSet(config as JsonValue, schema);
  const configured = resetFields === undefined ? named : recursiveDifference(named, resetFields);
  const given = strip(configured);
  // Controllers apply the same fields again and again. The stored set is sorted already, and pruning is rarely needed.
  const hasSameFields = last !== undefined && setEquals(last.fields, given);
  const fields = hasSameFields ? last.fields : given;
  const claimed = new Map(managers).set(id, { ...applier, time: last?.time, fields });

  yield;
  const bare = withManagers(live, undefined);
  const merged = mergeTyped(bare as JsonValue, config as JsonValue, schema) as JsonObject;
  requireConvertible(live, managers.values(), options, () => '');
  if (last !== undefined) {
    requireConvertible(
      merged,
      [last],
      options,
      () => 'failed to prune fields: failed to convert merged object to last applied version: ',
    );
    requireConvertible(
      merged,
      managers.values(),
      options,
      (version) =>
        `failed to prune fields: failed add back owned items: failed to convert merged object at version ${version}: `,
    );
  }
  let pruned = merged;
  if (last !== undefined && (!hasSameFields || hasUntrackedPart(merged, schema))) {
    // For pruning, the manager also owns the fields whose ownership is not recorded, such as `metadata.name`.
    const holding = new Map(claimed).set(id, { ...applier, time: last.time, fields: configured });
    pruned = yield* prune(merged, last.fields, holding, schema);
  }
  yield;
  if (last === undefined)
    requireConvertible(merged, managers.values(), options, () => 'failed to convert new object: ');
  const object = options.normalize(pruned);

  // Compare the values as sent: applying `500m` to a field with the equal value `0.5` is a change, and so is null.
  const compare = comparer(live, { own: pruned, other: object }, options);
  const conflicts: Conflict[] = [];
  for (const [otherId, manager] of managers) {
    yield;
    if (otherId !== id) conflicts.push({ manager, fields: conflictsWith(manager, compare) });
  }
  yield;
  const serious = options.force ? [] : withoutLastApplied(conflicts, live, options);
  if (serious.some(({ fields: contested }) => !isEmptySet(contested))) throw aggregateConflicts(serious);

  const released = new Map(releaseFields(claimed, compare, id));
  if (isEmptySet(fields)) released.delete(id);
  yield;
  const unchanged = hasSameFields && managersEqual(managers, released);
  // The time of the entry changes only if the object changes, and not if only ownership does.
  const same = jsonEquals(pruned, bare) || (unchanged && jsonEquals(withManagers(object, undefined), bare));
  if (!same && released.has(id)) released.set(id, { ...applier, time: options.now, fields });
  return { object, managers: capManagers(released) };
}

/** Upstream converts an object to the version of each manager, and fails if the result does not match that version's schema. */
function requireConvertible(
  object: DeepReadonly<Managed>,
  managers: Iterable<FieldManager>,
  { apiVersion: own, versions }: ApplyOptions,
  prefixOf: (apiVersion: string) => string,
): void {
  const checked = [own];
  for (const { apiVersion } of managers) {
    if (checked.includes(apiVersion)) continue;
    checked.push(apiVersion);
    const view = versions?.(apiVersion);
    if (view?.convertUnpruned === undefined) continue;
    const problem = validateTyped(
      withManagers(view.convertUnpruned(object), undefined) as JsonValue,
      view.schema,
      true,
    );
    if (problem !== undefined) throw unknownError(prefixOf(apiVersion) + problem);
  }
}

function managersEqual(a: FieldManagers, b: FieldManagers): boolean {
  return a.size === b.size && [...a].every(([id, { fields }]) => setEquals(fields, b.get(id)?.fields ?? emptySet));
}

/**
 * Removes conflicts over fields of kubectl's own last client-side apply, so that users can switch from client-side to server-side
 * apply.
 */
function withoutLastApplied(
  conflicts: readonly Conflict[],
  live: DeepReadonly<Managed>,
  options: ApplyOptions,
): readonly Conflict[] {
  const text = live.metadata?.annotations?.[lastApplied];
  if (options.manager !== 'kubectl' || text === undefined) return conflicts;
  const allowed = lastAppliedFields(text, live, options.schema);
  return conflicts.map(({ manager, fields }) => ({ manager, fields: difference(fields, allowed) }));
}

/** The fields of the last client-side apply that have not changed since. Empty if the annotation is invalid. */
function lastAppliedFields(text: string, live: DeepReadonly<Managed>, schema: StructSchema): FieldSet {
  let value: JsonValue;
  try {
    value = decodeJson(text);
  } catch (error) {
    if (error instanceof SyntaxError) return emptySet;
    throw error;
  }
  if (
    typeof value !== 'object' ||
    value === null ||
    Array.isArray(value) ||
    validateTyped(value, schema) !== undefined
  ) {
    return emptySet;
  }
  const { added, modified, removed } = compareObjects(live as JsonObject, value, schema);
  return [modified, added, removed].reduce(difference, toFieldSet(value, schema));
}

/** Upstream's limit for the annotations of an object. */
const maximumAnnotationLength = 256 * 1024;

/** Updates kubectl's annotation for client-side apply if it exists, so that users can switch back. */
function syncLastApplied(
  object: DeepReadonly<KubernetesObject>,
  config: DeepReadonly<Managed>,
): DeepReadonly<KubernetesObject> {
  const annotations = object.metadata?.annotations;
  if (annotations?.[lastApplied] === undefined) return object;
  const { [lastApplied]: _, ...own } = config.metadata?.annotations ?? {};
  const metadata = { ...config.metadata, annotations: Object.keys(own).length === 0 ? undefined : own };
  const text = `${encodeJson({ ...config, metadata })}\n`;
  if (text.length > maximumAnnotationLength) return object;
  return { ...object, metadata: { ...object.metadata, annotations: { ...annotations, [lastApplied]: text } } };
}
