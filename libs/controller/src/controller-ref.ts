import { type Resource, formatGroupVersion } from '#api';
import { type ObjectClient } from '#client';
import {
  type DeepReadonly,
  type KubernetesObject,
  type OwnerReference,
  controllerOf,
  ignoring,
  objectKey,
} from '#machinery';

/** The controller reference for objects that `owner` creates or adopts. */
export function controllerReference(
  resource: Resource<KubernetesObject>,
  owner: DeepReadonly<KubernetesObject>,
): OwnerReference {
  return {
    apiVersion: formatGroupVersion(resource.group, resource.version),
    kind: resource.kind,
    name: owner.metadata?.name ?? '',
    uid: owner.metadata?.uid ?? '',
    controller: true,
    blockOwnerDeletion: true,
  };
}

export interface ClaimOptions<T extends KubernetesObject, O extends KubernetesObject> {
  readonly client: ObjectClient;
  readonly owner: DeepReadonly<O>;
  readonly ownerResource: Resource<O>;
  readonly resource: Resource<T>;
  readonly candidates: readonly DeepReadonly<T>[];
  /** Whether the owner's selector matches the object. */
  readonly matches: (object: DeepReadonly<T>) => boolean;
  /** A finalizer that adopted objects get, and that released ones lose. */
  readonly finalizer?: string;
}

/**
 * Upstream's ControllerRefManager: returns the candidates that belong to `owner`, after adopting matching orphans and releasing owned
 * objects that no longer match. The owner is read from the API before the first adoption, because the cache may still show an owner that
 * was deleted or recreated. Rejects with the first error; objects that no longer exist are skipped.
 */
export async function adoptOrRelease<T extends KubernetesObject, O extends KubernetesObject>(
  options: ClaimOptions<T, O>,
): Promise<DeepReadonly<T>[]> {
  const { owner, candidates, matches } = options;
  const uid = owner.metadata?.uid;
  const isOwnerGoing = owner.metadata?.deletionTimestamp !== undefined;
  let canAdopt: Promise<void> | undefined;
  const claimed: DeepReadonly<T>[] = [];
  const writes: Promise<DeepReadonly<T> | undefined>[] = [];
  // The common case, an owned object that matches, needs no request.
  for (const object of candidates) {
    const controller = controllerOf(object);
    if (controller !== undefined) {
      if (controller.uid !== uid) continue;
      if (matches(object)) claimed.push(object);
      else if (!isOwnerGoing) writes.push(release(options, object));
    } else if (!isOwnerGoing && isAdoptable(object, owner) && matches(object)) {
      canAdopt ??= assertNotDeleted(options);
      writes.push(canAdopt.then(() => adopt(options, object)));
    }
  }
  for (const result of await Promise.allSettled(writes)) {
    if (result.status === 'rejected') throw result.reason;
    if (result.value !== undefined) claimed.push(result.value);
  }
  return claimed;
}

function isAdoptable(object: DeepReadonly<KubernetesObject>, owner: DeepReadonly<KubernetesObject>): boolean {
  return object.metadata?.deletionTimestamp === undefined && object.metadata?.namespace === owner.metadata?.namespace;
}

async function adopt<T extends KubernetesObject, O extends KubernetesObject>(
  { client, resource, ownerResource, owner, finalizer }: ClaimOptions<T, O>,
  object: DeepReadonly<T>,
): Promise<DeepReadonly<T> | undefined> {
  const reference = controllerReference(ownerResource, owner);
  const finalizers = finalizer === undefined ? {} : { finalizers: [finalizer] };
  const patch = { metadata: { ownerReferences: [reference], uid: object.metadata?.uid, ...finalizers } };
  // Deleted, or recreated under the same name: then the patch has the wrong UID.
  return ignoring(client.patch(resource, objectKey(object), 'strategic', patch), 'NotFound');
}

async function release<T extends KubernetesObject, O extends KubernetesObject>(
  { client, resource, owner, finalizer }: ClaimOptions<T, O>,
  object: DeepReadonly<T>,
): Promise<undefined> {
  const patch = {
    metadata: {
      ownerReferences: [{ $patch: 'delete', uid: owner.metadata?.uid }],
      uid: object.metadata?.uid,
      ...(finalizer === undefined ? {} : { '$deleteFromPrimitiveList/finalizers': [finalizer] }),
    },
  };
  // Invalid: the reference has been removed already, or the object has been recreated.
  await ignoring(client.patch(resource, objectKey(object), 'strategic', patch), 'NotFound', 'Invalid');
  return undefined;
}

async function assertNotDeleted<T extends KubernetesObject, O extends KubernetesObject>({
  client,
  ownerResource,
  owner,
}: ClaimOptions<T, O>): Promise<void> {
  const fresh = await client.get(ownerResource, objectKey(owner));
  const name = `${owner.metadata?.namespace}/${owner.metadata?.name}`;
  if (fresh.metadata?.uid !== owner.metadata?.uid) {
    throw new Error(
      `original ${ownerResource.kind} ${name} is gone: got uid ${fresh.metadata?.uid}, wanted ${owner.metadata?.uid}`,
    );
  }
  if (fresh.metadata?.deletionTimestamp !== undefined) {
    throw new Error(`${name} has just been deleted at ${fresh.metadata.deletionTimestamp}`);
  }
}
