import { Injectable, SetMetadata, applyDecorators } from '@nestjs/common';
import 'reflect-metadata';
import { type Resource } from '#api';
import { type ObjectClient } from '#client';
import { type KubernetesObject, type Stored, hasFinalizer, keyOf, parseKey } from '#machinery';
import { addFinalizer, removeFinalizer } from './finalizers';
import { type InformerFactory, type Lister } from './informer';
import { throwIfTimedOut } from './reconcile-timeouts';
import { type KeySink, type UpdateFilter, Watches } from './watches';

/** The result of a successful `reconcile`. */
export interface ReconcileResult {
  /** Reconcile again after this many milliseconds, even if nothing changes. */
  readonly requeueAfterMs?: number;
}

/** A failure that a retry cannot cure. It is logged, and the object is reconciled again with its next change. */
export class TerminalError extends Error {}

/**
 * One step of a control loop: it compares an object's state with its spec, and writes the difference. An object is never reconciled
 * concurrently, and bursts of events collapse into one call. If a call rejects, the error is logged and the call retried with exponential
 * backoff and jitter; `Conflict` and `NotFound` from the API are retried without a warning, a `TerminalError` is not retried.
 */
export interface Reconciler<T> {
  /**
   * Called each time this replica becomes leader, before the first `reconcile` of the term. Discard what the reconciler remembers of its own
   * writes, because another replica may have acted since. State that watch handlers maintain stays valid: they also run while not leading.
   * @param signal aborts when the term ends
   */
  lead?(signal: AbortSignal): void;
  /** @param object from the cache: frozen, and possibly out of date @param signal aborts when the term ends, or after `timeoutMs` */
  reconcile(object: Stored<T>, signal: AbortSignal): Promise<ReconcileResult | void>;
  /**
   * With the option `finalizer`: called in place of `reconcile` for an object that is being deleted. The finalizer is removed when
   * this resolves without `requeueAfterMs`. May be called again after a success.
   */
  finalize?(object: Stored<T>, signal: AbortSignal): Promise<ReconcileResult | void>;
  /**
   * Called in place of `reconcile` if the cache has no such object, or `only` rejects it. Deletions that no leader saw are not reported,
   * so work that must not be missed needs a finalizer.
   * @param key `namespace/name`, or `name`
   */
  gone?(key: string): Promise<ReconcileResult | void> | void;
}

/** A `Reconciler` whose work is not one object of one resource. Its watches choose what its keys mean. */
export interface KeyReconciler extends Pick<Reconciler<unknown>, 'lead'> {
  reconcile(key: string, signal: AbortSignal): Promise<ReconcileResult | void>;
}

export interface QueueOptions {
  /** Name of the queue, in logs and metrics. */
  readonly name: string;
  /** How many calls run concurrently. Default 8. */
  readonly workers?: number;
  /** Delay of the first retry after an error, which doubles with each further one. Default 5 ms. */
  readonly retryDelayMs?: number;
  /** After this time a call has failed: its signal aborts, and its worker takes other keys. Default: ten minutes in operators. */
  readonly timeoutMs?: number;
}

/** `name` defaults to the kind in lower case. */
export interface ReconcilerOptions<T extends KubernetesObject> extends Partial<QueueOptions> {
  /** Each change of an object of this resource queues the object. */
  readonly for: Resource<T>;
  /** Each change of an object of these resources queues its controller. */
  readonly owns?: readonly Resource<KubernetesObject>[];
  /** Added to each object before its first `reconcile`, and removed after `finalize`. */
  readonly finalizer?: string;
  /** Restricts the reconciler to some objects of `for`. */
  readonly only?: (object: Stored<T>) => boolean;
  /** Restricts the updates of `for` that queue the object. It always does when `only` begins to select it, or `finalize` is due. */
  readonly updates?: UpdateFilter<T>;
  /** Changes of `for` queue nothing, because the reconciler's own watch decides when. */
  readonly hasOwnWatch?: boolean;
}

export interface KeyReconcilerOptions extends QueueOptions {
  /** Queued at the start of each term. */
  readonly keys?: readonly string[];
}

type Options = KeyReconcilerOptions & Partial<ReconcilerOptions<KubernetesObject>>;

const OPTIONS = Symbol('reconciler options');

/** Marks a Nest provider as a reconciler. `startController` gives it a queue and workers, and runs it while this replica leads. */
export function Reconciler<T extends KubernetesObject>(
  options: ReconcilerOptions<T>,
): (target: new (...parameters: never[]) => Reconciler<T>) => void {
  return KeyReconciler({ name: options.for.kind.toLowerCase(), ...options });
}

/** As `Reconciler`, for periodic work, work on many objects at once, and resources that are known only at run time. */
export function KeyReconciler(options: KeyReconcilerOptions): ClassDecorator {
  return applyDecorators(Injectable(), SetMetadata(OPTIONS, options));
}

/** The options that a class was decorated with, if it is a reconciler. */
export function reconcilerOptions(target: object): Options | undefined {
  return Reflect.getMetadata(OPTIONS, target) as Options | undefined;
}

/** Connects a reconciler's class to informers and a queue. */
export class ReconcilerBinding {
  readonly options: Options;
  /** Has the relations of the decorator. The reconciler's constructor may add more. */
  readonly watches: Watches;
  private lister: Lister<KubernetesObject> | undefined;

  constructor(
    type: { readonly name: string },
    private readonly informers: InformerFactory,
    private readonly queue: KeySink & { cancelDelay(key: string): void },
  ) {
    const options = reconcilerOptions(type);
    if (options === undefined) throw new TypeError(`${type.name} has no @Reconciler or @KeyReconciler`);
    this.options = { ...options, only: selectionOf(options), updates: updateFilterOf(options) };
    this.watches = new Watches(informers, queue);
    const { for: resource, owns = [], only, updates, hasOwnWatch = false } = this.options;
    if (resource === undefined) return;
    if (!hasOwnWatch)
      this.watches.mapped(resource, (object) => (only?.(object) === false ? [] : [keyOf(object)]), updates);
    for (const owned of owns) this.watches.owned(owned, resource);
  }

  /** Whether the key stands for a cached object, or is one of the fixed `keys`. */
  exists(key: string): boolean {
    const { for: resource, keys = [] } = this.options;
    if (resource === undefined) return keys.includes(key);
    const { namespace, name } = parseKey(key);
    return this.lister?.get(namespace, name) !== undefined;
  }

  /** Starts the watches. @returns the reconciler as the workers call it */
  start(instance: unknown, client: ObjectClient): Required<KeyReconciler> {
    const { for: resource, only, finalizer, keys = [] } = this.options;
    const reconciler = instance as Reconciler<KubernetesObject>;
    const reconcile: Reconciler<KubernetesObject>['reconcile'] =
      resource === undefined || finalizer === undefined
        ? (object, signal) => reconciler.reconcile(object, signal)
        : finalizing(reconciler, client, resource, finalizer);
    const lister = (this.lister = resource && this.informers.informer(resource).lister);
    this.watches.start();
    return {
      lead: (signal) => {
        reconciler.lead?.(signal);
        for (const key of keys) this.watches.queue.add(key);
      },
      reconcile: async (key, signal) => {
        if (lister === undefined) return (instance as KeyReconciler).reconcile(key, signal);
        const { namespace, name } = parseKey(key);
        const object = lister.get(namespace, name);
        // A deadline may be days away, and the timers of deleted objects would pile up until then.
        if (object === undefined) this.queue.cancelDelay(key);
        const isGone = object === undefined || only?.(object) === false;
        return isGone ? reconciler.gone?.(key) : reconcile(object, signal);
      },
    };
  }
}

/** `only`, and the objects that wait for the finalizer. An object that has left the selection could otherwise never be deleted. */
function selectionOf({ only, finalizer }: Options): Options['only'] {
  if (only === undefined || finalizer === undefined) return only;
  return (object) => only(object) || awaitsFinalizer(object, finalizer);
}

/** `updates`, and the updates that act as an addition or a deletion. No later event would make up for those. */
function updateFilterOf({ updates, only, finalizer }: Options): Options['updates'] {
  if (updates === undefined) return undefined;
  return (object, old) => {
    const wasUnselected = only?.(old) === false;
    const isFinalizeDue = awaitsFinalizer(object, finalizer) && !awaitsFinalizer(old, finalizer);
    return updates(object, old) || wasUnselected || isFinalizeDue;
  };
}

function awaitsFinalizer(object: Stored<KubernetesObject>, finalizer: string | undefined): boolean {
  return finalizer !== undefined && object.metadata.deletionTimestamp !== undefined && hasFinalizer(object, finalizer);
}

/** A `reconcile` that holds the finalizer from before the reconciler's first call until `finalize` has finished. */
function finalizing<T extends KubernetesObject>(
  reconciler: Reconciler<T>,
  client: ObjectClient,
  resource: Resource<T>,
  finalizer: string,
): Reconciler<T>['reconcile'] {
  return async (object, signal) => {
    if (object.metadata.deletionTimestamp === undefined) {
      const held = await addFinalizer<T>(client, resource, object, finalizer);
      return reconciler.reconcile(held as Stored<T>, signal);
    }
    if (!hasFinalizer(object, finalizer)) return;
    const result = await reconciler.finalize?.(object, signal);
    throwIfTimedOut(signal);
    if (result?.requeueAfterMs === undefined) await removeFinalizer<T>(client, resource, object, finalizer);
    return result;
  };
}
