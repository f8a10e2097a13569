import { type Resource, formatGroupVersion } from '#api';
import { ApiError, type DeepReadonly, type KubernetesObject, controllerOf, hasReason, objectKey } from '#machinery';
import { type Connection } from './connection';
import { type Fence } from './fence';
import { expandGenerateName } from './generate-name';
import {
  type DeleteOptions,
  type ListItems,
  type ListOptions,
  type ObjectClient,
  type ObjectList,
  type PatchType,
  type RawCall,
  type WriteOptions,
} from './object-client';
import { collectionPath, objectPath, withQuery } from './paths';
import { type Repeatable, RepeatedCallError, type RetryOptions, callWithRetry } from './retry';
import { type Body, type Transport } from './transport';

const contentTypes: Readonly<Record<PatchType, string>> = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
};

/** The page size of upstream's pager. */
const pageSize = 500;
const nameAttempts = 8;

type Any = Resource<KubernetesObject>;

export type ClosableObjectClient = ObjectClient & { close(): Promise<void> };

export interface TransportClientOptions extends RetryOptions {
  /** The leader's current term, which is sent with writes. Called once per call, before the first attempt. */
  readonly fence?: () => Fence | undefined;
}

/** Implements `ObjectClient` on top of a transport. */
export function createTransportClient(
  transport: Transport | Connection,
  options: TransportClientOptions,
): ClosableObjectClient {
  const attempt = (call: RawCall, repeatable: Repeatable): Promise<unknown> => {
    const fence = call.method === 'GET' ? undefined : options.fence?.();
    return callWithRetry(transport, fence === undefined ? call : { ...call, fence }, repeatable, options);
  };
  /** For calls whose result does not depend on retries. */
  const send = async <T>(call: RawCall, repeatable: Repeatable): Promise<T> => {
    try {
      return (await attempt(call, repeatable)) as T;
    } catch (error) {
      throw error instanceof RepeatedCallError ? error.cause : error;
    }
  };
  const read = <T>(path: string): Promise<T> => send<T>({ method: 'GET', path }, { isIdempotent: true });

  const createNamed = async <T extends KubernetesObject>(
    resource: Resource<T>,
    object: DeepReadonly<T>,
    write: WriteOptions,
    isNameGenerated = false,
  ): Promise<DeepReadonly<T>> => {
    const { namespace = '', name = '' } = object.metadata ?? {};
    const query = { ...writeQuery(write), nameGenerated: isNameGenerated ? 'true' : undefined };
    const path = withQuery(collectionPath(resource, namespace), query);
    try {
      const call: RawCall = { method: 'POST', path, body: withKind(resource, object) };
      // A retry is safe: the name is fixed, so at most one object is created.
      return (await attempt(call, { isIdempotent: true })) as DeepReadonly<T>;
    } catch (error) {
      if (!(error instanceof RepeatedCallError)) throw error;
      if (error.cause.reason !== 'AlreadyExists') throw error.cause;
      // If the existing object has the same controller, an earlier attempt created it and its response was lost. Controllers may list
      // pods, but not get them.
      const owner = controllerOf(object)?.uid;
      if (owner === undefined) throw error.cause;
      const { items } = await list<T>(read, resource, { namespace, fieldSelector: `metadata.name=${name}` });
      const existing = items.find((other) => controllerOf(other)?.uid === owner);
      if (existing === undefined) throw error.cause;
      return withKind(resource, existing) as DeepReadonly<T>;
    }
  };

  const create = async <T extends KubernetesObject>(
    resource: Resource<T>,
    object: DeepReadonly<T>,
    write: WriteOptions = {},
  ): Promise<DeepReadonly<T>> => {
    const { name = '', generateName = '' } = object.metadata ?? {};
    if (name !== '' || generateName === '') return createNamed(resource, object, write);
    for (let tried = 1; ; tried++) {
      const metadata = { ...object.metadata, name: expandGenerateName(generateName, options.random) };
      try {
        return await createNamed(resource, { ...object, metadata }, write, true);
      } catch (error) {
        if (!hasReason(error, 'AlreadyExists') || tried >= nameAttempts) throw error;
      }
    }
  };

  return {
    get: (resource, key, subresource) => read(objectPath(resource, key, subresource)),
    list: (resource, listOptions = {}) => list(read, resource, listOptions),
    create,
    update: (resource, object, { subresource, ...write } = {}) => {
      const path = withQuery(objectPath(resource, objectKey(object), subresource), writeQuery(write));
      return send({ method: 'PUT', path, body: withKind(resource, object) }, { isIdempotent: false });
    },
    patch: (resource, key, type, patch, { subresource, force, ...write } = {}) => {
      const query = { ...writeQuery(write), force: force === true ? 'true' : undefined };
      const path = withQuery(objectPath(resource, key, subresource), query);
      const call: RawCall = { method: 'PATCH', path, body: patch, contentType: contentTypes[type] };
      return send(call, { isIdempotent: type === 'apply' });
    },
    async delete(resource, key, deleteOptions = {}) {
      const call: RawCall = { method: 'DELETE', path: objectPath(resource, key), body: deleteBody(deleteOptions) };
      try {
        // Without a UID, a retry could delete a new object with the same name.
        await attempt(call, { isIdempotent: deleteOptions.preconditions?.uid !== undefined });
      } catch (error) {
        if (!(error instanceof RepeatedCallError)) throw error;
        if (!['NotFound', 'Conflict'].includes(error.cause.reason)) throw error.cause;
      }
    },
    async deleteCollection(resource, listOptions, deleteOptions = {}) {
      const path = withQuery(collectionPath(resource, listOptions.namespace), listQuery(listOptions));
      await send({ method: 'DELETE', path, body: deleteBody(deleteOptions) }, { isIdempotent: false });
    },
    createSubresource: (resource, key, subresource, body) => {
      const call: RawCall = { method: 'POST', path: objectPath(resource, key, subresource), body };
      return send(call, { isIdempotent: false, isBusyFinal: subresource === 'eviction' });
    },
    raw: (call) => send<Body>(call, { isIdempotent: call.method === 'GET' }),
    ...('watch' in transport && { watch: watchBy(transport) }),
    close: () => transport.close(),
  };
}

function watchBy(connection: Connection): NonNullable<ObjectClient['watch']> {
  return async (resource, { namespace, name, labels = {} }, onChange, signal) => {
    const labelSelector = Object.entries(labels)
      .map(([key, value]) => `${key}=${value}`)
      .join();
    const query = { watch: 'true', labelSelector, fieldSelector: name && `metadata.name=${name}` };
    try {
      const events = await connection.watch(withQuery(collectionPath(resource, namespace), query), signal);
      onChange();
      for await (const { type } of events) if (type !== 'BOOKMARK') onChange();
    } catch (error) {
      // Sockets, TLS and the signal each have their own errors for the end of a stream.
      if (error instanceof ApiError) throw error;
    }
  };
}

/** Reads all pages at the revision of the first page. Starts again if that revision is compacted meanwhile. */
async function list<T extends KubernetesObject>(
  read: <R>(path: string) => Promise<R>,
  resource: Resource<T>,
  options: ListOptions & ListItems<T>,
): Promise<ObjectList<DeepReadonly<T>>> {
  const { keep = (item) => item } = options;
  const page = (more: ListOptions): Promise<ObjectList<DeepReadonly<T>>> =>
    read(withQuery(collectionPath(resource, options.namespace), listQuery({ ...options, ...more })));
  if (options.limit !== undefined || options.continue !== undefined) return page({});
  const { resourceVersion: _version, resourceVersionMatch: _match, ...rest } = options;
  for (let restarts = 0; ; restarts++) {
    const first = await page({ limit: pageSize });
    const items = (first.items ?? []).map(keep);
    try {
      for (let token = first.metadata.continue ?? ''; token !== '';) {
        const path = withQuery(
          collectionPath(resource, options.namespace),
          listQuery({ ...rest, limit: pageSize, continue: token }),
        );
        const next = await read<ObjectList<DeepReadonly<T>>>(path);
        for (const item of next.items ?? []) items.push(keep(item));
        token = next.metadata.continue ?? '';
      }
      return { metadata: { resourceVersion: first.metadata.resourceVersion }, items };
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 410 || restarts >= 2) throw error;
    }
  }
}

function listQuery(options: ListOptions): Record<string, string | number | undefined> {
  const { labelSelector, fieldSelector, limit, resourceVersion, resourceVersionMatch, view } = options;
  return {
    view,
    labelSelector,
    fieldSelector,
    limit,
    continue: options.continue,
    resourceVersion,
    resourceVersionMatch,
  };
}

function writeQuery({ fieldManager, dryRun }: WriteOptions): Record<string, string | undefined> {
  return { fieldManager, dryRun: dryRun === true ? 'All' : undefined };
}

function deleteBody(options: DeleteOptions): object {
  return { kind: 'DeleteOptions', apiVersion: 'v1', ...options };
}

function withKind(resource: Any, object: DeepReadonly<KubernetesObject>): object {
  return { apiVersion: formatGroupVersion(resource.group, resource.version), kind: resource.kind, ...object };
}
