import { type Resource } from '#api';
import { type DeepReadonly, type JsonValue, type KubernetesObject, type ObjectKey } from '#machinery';
import { type Fence } from './fence';

export interface ListOptions {
  /** Default: all namespaces. */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** Requests a single page. It may be shorter although more objects follow: only its continue token tells. */
  readonly limit?: number;
  readonly continue?: string;
  readonly resourceVersion?: string;
  readonly resourceVersionMatch?: 'Exact' | 'NotOlderThan';
  /** Names a subset of fields, such as `peers` for Nodes. Over HTTPS, and for an unknown name, the gateway sends whole objects. */
  readonly view?: string;
}

/** For a complete list, which is read in pages. */
export interface ListItems<T> {
  /** Called for each item when its page arrives. The result takes its place, so that a large list need not be in memory. */
  readonly keep?: (item: DeepReadonly<T>) => DeepReadonly<T>;
}

export interface ObjectList<T> {
  readonly metadata: {
    readonly resourceVersion: string;
    readonly continue?: string;
    readonly remainingItemCount?: number;
  };
  readonly items: readonly T[];
}

export interface WatchSelection {
  readonly namespace: string;
  readonly name?: string;
  readonly labels?: Readonly<Record<string, string>>;
}

export interface WriteOptions {
  readonly fieldManager?: string;
  readonly dryRun?: boolean;
  /** `status`, `scale`, `binding` … */
  readonly subresource?: string;
}

export interface DeleteOptions {
  readonly gracePeriodSeconds?: number;
  readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground';
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string };
  /** The request passes admission, and deletes nothing. */
  readonly dryRun?: readonly ['All'];
}

export type PatchType = 'json' | 'merge' | 'strategic' | 'apply';

/**
 * An API client whose methods are typed by resource. Every call has a deadline, passes authorisation and admission, and rejects
 * with `ApiError`. Other components may share the returned objects, so callers must not change them.
 *
 * Only safe calls are retried: reads, and requests that certainly did not reach the API.
 */
export interface ObjectClient {
  get<T extends KubernetesObject>(
    resource: Resource<T>,
    key: ObjectKey,
    subresource?: string,
  ): Promise<DeepReadonly<T>>;
  list<T extends KubernetesObject>(
    resource: Resource<T>,
    options?: ListOptions & ListItems<T>,
  ): Promise<ObjectList<DeepReadonly<T>>>;
  /**
   * Takes namespace and name from `object.metadata`. The client expands `generateName`, so that a retry cannot create two
   * objects.
   */
  create<T extends KubernetesObject>(
    resource: Resource<T>,
    object: DeepReadonly<T>,
    options?: WriteOptions,
  ): Promise<DeepReadonly<T>>;
  /** Replaces the object. With `metadata.resourceVersion`, rejects with Conflict if the object has changed. */
  update<T extends KubernetesObject>(
    resource: Resource<T>,
    object: DeepReadonly<T>,
    options?: WriteOptions,
  ): Promise<DeepReadonly<T>>;
  patch<T extends KubernetesObject>(
    resource: Resource<T>,
    key: ObjectKey,
    type: PatchType,
    patch: DeepReadonly<JsonValue> | object,
    options?: WriteOptions & { readonly force?: boolean },
  ): Promise<DeepReadonly<T>>;
  /** Resolves even if finalizers or a grace period delay the removal. Rejects with NotFound if the object does not exist. */
  delete<T extends KubernetesObject>(resource: Resource<T>, key: ObjectKey, options?: DeleteOptions): Promise<void>;
  deleteCollection<T extends KubernetesObject>(
    resource: Resource<T>,
    list: ListOptions,
    options?: DeleteOptions,
  ): Promise<void>;
  /** Sends a POST to a subresource whose body has another kind (`pods/binding`, `serviceaccounts/token`, `pods/eviction`). */
  createSubresource<B extends object, R>(
    resource: Resource<KubernetesObject>,
    key: ObjectKey,
    subresource: string,
    body: B,
  ): Promise<DeepReadonly<R>>;
  /**
   * Sends any request by path, like kubectl's `--raw`. For discovery, and for kinds that are known only at run time.
   */
  raw(call: RawCall): Promise<DeepReadonly<JsonValue>>;
  /**
   * For callers that wait for a state, and read it themselves. Calls `onChange` when the watch has begun, and after each change of a
   * selected object. It has no deadline, and resolves when the signal aborts, the API ends the watch, or the connection is lost.
   * Rejects with `ApiError` if the API refuses the watch. Absent if the transport cannot watch.
   */
  readonly watch?: (
    resource: Resource<KubernetesObject>,
    selection: WatchSelection,
    onChange: () => void,
    signal: AbortSignal,
  ) => Promise<void>;
}

export interface RawCall {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Path and query, `/apis/apps/v1/namespaces/x/deployments?limit=1`. */
  readonly path: string;
  readonly body?: DeepReadonly<JsonValue> | object;
  readonly contentType?: string;
  /** Set by the client for writes of a leader. */
  readonly fence?: Fence;
}
