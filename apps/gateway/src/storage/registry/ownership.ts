import {
  type DeepReadonly,
  type FieldSet,
  fieldSetOf,
  formatTime,
  getOrCreate,
  type KubernetesObject,
  type WriteContext as OwnershipContext,
  runSteps,
  type Steps,
  type StructSchema,
  updateManagedFields,
} from '#machinery';
import { type WriteContext } from '../../core/request/write-context';
import { ConvertedObjects } from '../../core/resources/converted-objects';
import { type ServedResource } from '../../core/resources/served-resource';

const resetSets = new WeakMap<ServedResource, Map<string, FieldSet>>();

/** The context with which `#machinery` updates `metadata.managedFields`. */
export function ownershipContext(
  resource: ServedResource,
  context: WriteContext,
  nowMs: number,
  converted: ConvertedObjects,
): OwnershipContext {
  return {
    schema: resource.schema,
    apiVersion: resource.apiVersion,
    subresource: context.subresource,
    now: formatTime(nowMs),
    resetFields: resetSetOf(resource, context.subresource),
    versions: (apiVersion) => resource.viewIn(apiVersion, converted),
  };
}

/** Updates `metadata.managedFields` for all writes but server-side apply. Modifies `object`. */
export function recordUpdate(
  resource: ServedResource,
  object: KubernetesObject,
  live: DeepReadonly<KubernetesObject> | undefined,
  context: WriteContext,
  nowMs: number,
): Promise<void> {
  return ConvertedObjects.compute((converted) => recordUpdateWith(resource, object, live, context, nowMs, converted));
}

function* recordUpdateWith(
  resource: ServedResource,
  object: KubernetesObject,
  live: DeepReadonly<KubernetesObject> | undefined,
  context: WriteContext,
  nowMs: number,
  converted: ConvertedObjects,
): Steps<void> {
  if (resource.strategy.tracksOwnership === false) {
    delete object.metadata?.managedFields;
    return;
  }
  const { manager } = context;
  const owned = yield* updateManagedFields(
    live,
    object,
    manager,
    ownershipContext(resource, context, nowMs, converted),
  );
  const entries = owned.metadata?.managedFields;
  const meta = (object.metadata ??= {});
  if (entries === undefined) delete meta.managedFields;
  else meta.managedFields = entries;
}

/** The same for objects that are returned but not stored (reviews, token requests). */
export function recordCreation(
  object: KubernetesObject,
  schema: StructSchema,
  manager: string,
  subresource: string,
  nowMs: number,
): void {
  const context = { schema, apiVersion: object.apiVersion ?? '', subresource, now: formatTime(nowMs) };
  const entries = runSteps(updateManagedFields(undefined, object, manager, context)).metadata?.managedFields;
  if (entries !== undefined) (object.metadata ??= {}).managedFields = entries;
}

function resetSetOf(resource: ServedResource, subresource: string): FieldSet {
  const sets = getOrCreate(resetSets, resource, () => new Map<string, FieldSet>());
  return getOrCreate(sets, subresource, () => fieldSetOf(...resetFieldsOf(resource, subresource)));
}

/** Fields that requests to the resource or a subresource cannot own, as dotted paths. */
function resetFieldsOf(resource: ServedResource, subresource: string): readonly string[] {
  const declared = resource.strategy.resetFields?.[subresource];
  if (declared !== undefined) return declared;
  if (!resource.hasSubresource('status')) return [];
  return subresource === 'status' ? ['spec'] : ['status'];
}
