import { type ResourceStrategy } from '#kinds';
import {
  type DeepReadonly,
  type FieldError,
  type KubernetesObject,
  type ObjectMeta,
  conflict,
  field,
  formatTime,
  invalid,
} from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';

/** `meta/v1` DeleteOptions. */
export interface DeleteOptions {
  readonly gracePeriodSeconds?: number;
  readonly propagationPolicy?: string;
  readonly orphanDependents?: boolean;
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string };
  readonly dryRun?: readonly string[];
}

export function validateDeleteOptions(options: DeleteOptions): void {
  const errors: FieldError[] = [];
  const { propagationPolicy: policy, orphanDependents, dryRun = [] } = options;
  if (policy !== undefined && orphanDependents !== undefined) {
    errors.push(
      field.invalid('propagationPolicy', policy, 'orphanDependents and deletionPropagation cannot be both set'),
    );
  }
  if (policy !== undefined && !['Background', 'Foreground', 'Orphan'].includes(policy)) {
    errors.push(field.notSupported('propagationPolicy', policy, ['Foreground', 'Background', 'Orphan', 'nil']));
  }
  if (!dryRun.every((value) => value === 'All')) errors.push(field.notSupported('dryRun', dryRun, ['All']));
  if (errors.length > 0) throw invalid({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', errors);
}

/** @throws Conflict if the object does not meet the preconditions */
export function checkPreconditions(
  resource: ServedResource,
  object: DeepReadonly<KubernetesObject>,
  { preconditions }: DeleteOptions,
): void {
  const meta = object.metadata ?? {};
  const named = { group: resource.groupKind.group, resource: resource.groupKind.kind };
  if (preconditions?.uid !== undefined && preconditions.uid !== meta.uid) {
    throw conflict(
      named,
      meta.name ?? '',
      `the UID in the precondition (${preconditions.uid}) does not match the UID in record (${meta.uid ?? ''}). The object might have been deleted and then recreated`,
    );
  }
  if (preconditions?.resourceVersion !== undefined && preconditions.resourceVersion !== meta.resourceVersion) {
    throw conflict(
      named,
      meta.name ?? '',
      `the ResourceVersion in the precondition (${preconditions.resourceVersion}) does not match the ResourceVersion in record (${meta.resourceVersion ?? ''}). The object might have been modified`,
    );
  }
}

/** The effect of a delete request on an object. */
export type DeletionStep =
  /** No change: the object is already being deleted, and the request does not shorten its grace period. */
  | { readonly type: 'pending' }
  /** Mark the object as deleted. It remains until its finalizers are removed or its grace period ends. */
  | { readonly type: 'mark'; readonly metadata: ObjectMeta }
  /** Mark it as deleted without a grace period, then remove it. */
  | { readonly type: 'mark-and-remove'; readonly metadata: ObjectMeta }
  | { readonly type: 'remove' };

/**
 * Decides about deletion time, grace period, garbage collection finalizers and removal, like upstream's `BeforeDelete`
 * and `updateForGracefulDeletionAndFinalizers` together.
 */
export function planDeletion(
  strategy: ResourceStrategy,
  object: DeepReadonly<KubernetesObject>,
  options: DeleteOptions,
  nowMs: number,
): DeletionStep {
  const meta = object.metadata ?? {};
  const finalizers = gcFinalizers(strategy, meta, options);
  const changed = finalizers.join() !== (meta.finalizers ?? []).join();
  const graceful = gracefulMetadata(strategy, object, options, nowMs);
  if (graceful === 'pending') return { type: 'pending' };
  const held = finalizers.length > 0 || strategy.heldDeletion?.isHeld(object) === true;
  if (graceful !== undefined) {
    const metadata = withFinalizers(graceful, finalizers);
    return held || (graceful.deletionGracePeriodSeconds ?? 0) > 0
      ? { type: 'mark', metadata }
      : { type: 'mark-and-remove', metadata };
  }
  if (!held) return { type: 'remove' };
  if (meta.deletionTimestamp !== undefined && meta.deletionGracePeriodSeconds === 0 && !changed) {
    return { type: 'pending' };
  }
  return { type: 'mark', metadata: withFinalizers(markAsDeleting(meta, strategy, nowMs), finalizers) };
}

/** New metadata for a kind with graceful deletion; undefined if the object is removed without a grace period. */
function gracefulMetadata(
  { gracefulDeletion }: ResourceStrategy,
  object: DeepReadonly<KubernetesObject>,
  options: DeleteOptions,
  nowMs: number,
): ObjectMeta | 'pending' | undefined {
  if (gracefulDeletion === undefined) return undefined;
  const meta = object.metadata as ObjectMeta;
  const requested =
    options.gracePeriodSeconds !== undefined && options.gracePeriodSeconds < 0 ? 1 : options.gracePeriodSeconds;
  if (meta.deletionTimestamp !== undefined) {
    const current = meta.deletionGracePeriodSeconds ?? 0;
    // The object was marked, but a failure prevented its removal. Remove it now.
    if (current === 0) return undefined;
    // Later requests can only shorten the grace period.
    if (requested === undefined || requested >= current) return 'pending';
    const begun = Date.parse(meta.deletionTimestamp) - Number(current) * 1000;
    const end = begun + Number(requested) * 1000;
    return {
      ...meta,
      deletionTimestamp: formatTime(Math.max(end, nowMs)),
      // If the shorter grace period has already expired, use 1 s. With 0 the pod would be force-deleted.
      deletionGracePeriodSeconds: end < nowMs && requested !== 0 ? 1 : requested,
    };
  }
  const seconds = gracefulDeletion.gracePeriodSeconds(object, requested);
  return {
    ...meta,
    deletionTimestamp: formatTime(nowMs + Number(seconds) * 1000),
    deletionGracePeriodSeconds: seconds,
    ...nextGeneration(meta),
  };
}

function markAsDeleting(meta: DeepReadonly<ObjectMeta>, strategy: ResourceStrategy, nowMs: number): ObjectMeta {
  const object = meta as ObjectMeta;
  return {
    ...object,
    ...(object.deletionTimestamp === undefined
      ? { deletionTimestamp: formatTime(nowMs), ...(strategy.heldDeletion ? {} : nextGeneration(object)) }
      : {}),
    // Emptying a namespace's finalizers does not delete it. That takes a second request.
    ...(strategy.heldDeletion === undefined ? { deletionGracePeriodSeconds: 0 } : {}),
  };
}

/** The start of a deletion counts as a new generation, so that controllers notice it. */
function nextGeneration(meta: ObjectMeta): ObjectMeta {
  return (meta.generation ?? 0) > 0 ? { generation: (meta.generation ?? 0) + 1 } : {};
}

function withFinalizers(meta: ObjectMeta, finalizers: readonly string[]): ObjectMeta {
  const { finalizers: _old, ...rest } = meta;
  return finalizers.length === 0 ? rest : { ...rest, finalizers: [...finalizers] };
}

/**
 * `deletionFinalizersForGarbageCollection`: the request's policy decides, then the object's finalizers, then the
 * default of the kind.
 */
function gcFinalizers(
  strategy: ResourceStrategy,
  meta: DeepReadonly<ObjectMeta>,
  options: DeleteOptions,
): readonly string[] {
  const present = meta.finalizers ?? [];
  const policy = propagationOf(strategy, present, options);
  const others = present.filter((finalizer) => finalizer !== 'orphan' && finalizer !== 'foregroundDeletion');
  if (policy === 'orphan') return present.includes('orphan') ? present : [...others, 'orphan'];
  if (policy === 'foreground')
    return present.includes('foregroundDeletion') ? present : [...others, 'foregroundDeletion'];
  return others.length === present.length ? present : others;
}

function propagationOf(
  strategy: ResourceStrategy,
  present: readonly string[],
  options: DeleteOptions,
): 'orphan' | 'foreground' | 'background' {
  if (options.orphanDependents !== undefined) return options.orphanDependents ? 'orphan' : 'background';
  if (options.propagationPolicy !== undefined) {
    return options.propagationPolicy.toLowerCase() as 'orphan' | 'foreground' | 'background';
  }
  if (present.includes('orphan')) return 'orphan';
  if (present.includes('foregroundDeletion')) return 'foreground';
  return strategy.defaultPropagation ?? 'background';
}

/** `ShouldDeleteDuringUpdate`: an update that removes the last finalizer of a terminating object deletes it. */
export function isDeletedByUpdate(
  strategy: ResourceStrategy,
  object: DeepReadonly<KubernetesObject>,
  old: DeepReadonly<KubernetesObject>,
): boolean {
  if ((object.metadata?.finalizers ?? []).length > 0) return false;
  if (strategy.heldDeletion !== undefined) {
    // Kinds with a held deletion have no grace period; they are removed when released.
    return old.metadata?.deletionTimestamp !== undefined && !strategy.heldDeletion.isHeld(object);
  }
  return old.metadata?.deletionGracePeriodSeconds === 0;
}
