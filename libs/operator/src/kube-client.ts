import { type Condition, formatGroupVersion, type Resource } from '#api';
import { type ObjectClient } from '#client';
import { addFinalizer, deepEqualSemantic, type EventRecorder, removeFinalizer, TerminalError } from '#controller';
import {
  type Clock,
  controllerOf,
  type DeepReadonly,
  ignoring,
  type KubernetesObject,
  type ObjectKey,
  objectKey,
  type OwnerReference,
  type Stored,
  withTransitionTime,
} from '#machinery';
import { type StoredIn } from './resources/define-resource';

/** Some fields of an object. */
export type Partially<T> = T extends readonly (infer Item)[]
  ? readonly Partially<Item>[]
  : T extends object
    ? { readonly [Key in keyof T]?: Partially<T[Key]> }
    : T;

/** A condition as a reconciler states it. Its times and generation are added. */
export interface ConditionUpdate extends Pick<Condition, 'type' | 'reason'> {
  readonly status: boolean | 'True' | 'False' | 'Unknown';
  readonly message?: string;
}

export type StatusUpdate<T> = T extends { status?: infer Status }
  ? DeepReadonly<Omit<Partial<NonNullable<Status>>, 'conditions'>> & { conditions?: readonly ConditionUpdate[] }
  : never;

export interface ApplyOptions {
  /** Becomes the object's controller: changes of the object reconcile it, and deleting it deletes the object. */
  readonly owner?: DeepReadonly<KubernetesObject>;
  /** Lets `apply` take over an existing object that `owner` does not control. */
  readonly adopt?: boolean;
}

export interface KubeClientOptions {
  readonly client: ObjectClient;
  readonly recorder: EventRecorder;
  readonly clock: Clock;
  /** The operator's name in `metadata.managedFields`. */
  readonly fieldManager: string;
  /** The existing object, if a reconciler owns its resource. */
  readonly findOwned: (
    resource: Resource<unknown>,
    key: ObjectKey,
  ) => Promise<DeepReadonly<KubernetesObject> | undefined>;
}

interface WithStatus {
  readonly status?: { readonly conditions?: readonly Condition[] };
}

/**
 * The operator's API client, injected by its type. It reads from the API, not from a cache. Calls reject with `ApiError`.
 * `ObjectClient` describes the methods that have no comment here.
 */
export class KubeClient {
  readonly get: ObjectClient['get'];
  readonly list: ObjectClient['list'];
  readonly update: ObjectClient['update'];
  readonly patch: ObjectClient['patch'];
  readonly delete: ObjectClient['delete'];
  readonly deleteCollection: ObjectClient['deleteCollection'];
  readonly createSubresource: ObjectClient['createSubresource'];
  readonly raw: ObjectClient['raw'];
  /** Records an Event about an object in the background. Repeated events are counted and rate limited. */
  readonly event: EventRecorder['event'];

  constructor(private readonly options: KubeClientOptions) {
    const { client, recorder } = options;
    this.get = client.get.bind(client);
    this.list = client.list.bind(client);
    this.update = client.update.bind(client);
    this.patch = client.patch.bind(client);
    this.delete = client.delete.bind(client);
    this.deleteCollection = client.deleteCollection.bind(client);
    this.createSubresource = client.createSubresource.bind(client);
    this.raw = client.raw.bind(client);
    this.event = recorder.event.bind(recorder);
  }

  /** As `get`, but resolves with undefined if the object does not exist. */
  find<T extends KubernetesObject, Namespaced extends boolean = boolean>(
    resource: Resource<T, Namespaced>,
    key: ObjectKey,
  ): Promise<StoredIn<T, Namespaced> | undefined> {
    return ignoring(this.get(resource, key) as Promise<StoredIn<T, Namespaced>>, 'NotFound');
  }

  /** Rejects with AlreadyExists if the object exists. `apply` can be repeated. */
  async create<T extends KubernetesObject, Namespaced extends boolean = boolean>(
    resource: Resource<T, Namespaced>,
    object: NoInfer<Partially<T>>,
    { owner }: Pick<ApplyOptions, 'owner'> = {},
  ): Promise<StoredIn<T, Namespaced>> {
    const { client, fieldManager } = this.options;
    const body = complete(resource, object as KubernetesObject, owner) as DeepReadonly<T>;
    return (await client.create(resource, body, { fieldManager })) as StoredIn<T, Namespaced>;
  }

  /**
   * Server-side apply: creates the object, or gives these fields these values, even if another manager has changed them. Fields that
   * the operator applied earlier and now leaves out are removed. The namespace defaults to the owner's. Rejects if the cache
   * shows an object of this name that the owner does not control, since it would be deleted with the owner.
   */
  async apply<T extends KubernetesObject, Namespaced extends boolean = boolean>(
    resource: Resource<T, Namespaced>,
    object: NoInfer<Partially<T>>,
    { owner, adopt = false }: ApplyOptions = {},
  ): Promise<StoredIn<T, Namespaced>> {
    const body = complete(resource, object as KubernetesObject, owner);
    if (!body.metadata?.name) throw new TerminalError(`cannot apply a ${resource.kind} without metadata.name`);
    const existing = owner && !adopt ? await this.options.findOwned(resource, objectKey(body)) : undefined;
    if (owner && existing && controllerOf(existing)?.uid !== owner.metadata?.uid) {
      throw new Error(
        `the ${resource.kind} ${body.metadata.name} exists, and does not belong to the ${owner.kind} ${owner.metadata?.name}; ` +
          'delete it, choose another name, or pass adopt: true',
      );
    }
    return this.applyTo(resource, body);
  }

  /**
   * Applies the whole status, and writes nothing if `object` has it already. Sets `observedGeneration`, and keeps the
   * `lastTransitionTime` of each condition while its status stays.
   */
  async applyStatus<T extends KubernetesObject, Namespaced extends boolean = boolean>(
    resource: Resource<T, Namespaced>,
    object: NoInfer<Stored<T>>,
    update: NoInfer<StatusUpdate<T>>,
  ): Promise<StoredIn<T, Namespaced>> {
    const { name, namespace, uid, generation: observedGeneration } = object.metadata;
    const { status: old } = object as WithStatus;
    const conditions = update.conditions?.map(({ status, message = '', ...condition }) => {
      const next = { ...condition, status: conditionStatus(status), message };
      return withTransitionTime(old, { ...next, observedGeneration }, this.options.clock.now());
    });
    // Only the CRDs of `defineResource` are known to have the field.
    const status = { ...('crdVersion' in resource && { observedGeneration }), ...update, conditions };
    if (deepEqualSemantic(old, status)) return object as StoredIn<T, Namespaced>;
    // With the UID, the status cannot reach a new object of the same name.
    const body = { ...complete(resource, { metadata: { name, namespace, uid } }), status };
    return this.applyTo(resource, body, 'status');
  }

  /** Rejects with Conflict if the object is out of date. The option `finalizer` of `@Reconciler` does this at the right time. */
  addFinalizer<T extends KubernetesObject, Namespaced extends boolean = boolean>(
    resource: Resource<T, Namespaced>,
    object: NoInfer<Stored<T>>,
    finalizer: string,
  ): Promise<StoredIn<T, Namespaced>> {
    return addFinalizer<T>(this.options.client, resource, object, finalizer) as Promise<StoredIn<T, Namespaced>>;
  }

  /** Rejects with Conflict if the object is out of date. */
  removeFinalizer<T extends KubernetesObject, Namespaced extends boolean = boolean>(
    resource: Resource<T, Namespaced>,
    object: NoInfer<Stored<T>>,
    finalizer: string,
  ): Promise<StoredIn<T, Namespaced>> {
    return removeFinalizer<T>(this.options.client, resource, object, finalizer) as Promise<StoredIn<T, Namespaced>>;
  }

  private applyTo<T extends KubernetesObject, Namespaced extends boolean = boolean>(
    resource: Resource<T, Namespaced>,
    body: KubernetesObject,
    subresource?: string,
  ): Promise<StoredIn<T, Namespaced>> {
    const { client, fieldManager } = this.options;
    const options = { fieldManager, force: true, subresource };
    return client.patch(resource, objectKey(body), 'apply', body, options) as Promise<StoredIn<T, Namespaced>>;
  }
}

function conditionStatus(status: ConditionUpdate['status']): string {
  if (typeof status === 'string') return status;
  return status ? 'True' : 'False';
}

/** The object with its apiVersion, kind, namespace and owner reference. */
function complete(
  { group, version, kind, namespaced }: Resource<unknown>,
  object: KubernetesObject,
  owner?: DeepReadonly<KubernetesObject>,
): KubernetesObject {
  const metadata = { ...object.metadata };
  if (namespaced) metadata.namespace ??= owner?.metadata?.namespace;
  if (namespaced && !metadata.namespace) {
    throw new TerminalError(`the ${kind} ${metadata.name} needs metadata.namespace, or an owner that has one`);
  }
  if (owner !== undefined) {
    const others = metadata.ownerReferences?.filter(({ uid }) => uid !== owner.metadata?.uid) ?? [];
    metadata.ownerReferences = [...others, referenceTo(owner, `${kind} ${metadata.name}`, metadata.namespace)];
  }
  return { ...object, apiVersion: formatGroupVersion(group, version), kind, metadata };
}

function referenceTo(owner: DeepReadonly<KubernetesObject>, child: string, namespace?: string): OwnerReference {
  const { apiVersion, kind, metadata: { name, uid, namespace: ownerNamespace } = {} } = owner;
  if (apiVersion === undefined || kind === undefined || name === undefined || uid === undefined) {
    throw new TerminalError(`the owner of the ${child} needs apiVersion, kind, name and UID: pass a stored object`);
  }
  // The garbage collector would not find the owner, and delete the object.
  if (ownerNamespace !== undefined && ownerNamespace !== namespace) {
    throw new TerminalError(
      `the ${kind} ${name} can only own objects in its namespace ${ownerNamespace}, not the ${child}`,
    );
  }
  return { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true };
}
