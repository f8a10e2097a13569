import { type APIResourceList } from '#api';
import { type ObjectClient, type RawCall, withQuery } from '#client';
import { ApiError, type DeepReadonly, type KubernetesObject } from '#machinery';

/** A namespaced resource, found by discovery. It may be a kind that this code does not know. */
export interface NamespacedResource {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly canDeleteCollection: boolean;
}

export interface Discovery {
  readonly resources: readonly NamespacedResource[];
  /** Group versions whose discovery failed. `resources` has the resources of all others. */
  readonly failures: readonly string[];
}

interface GroupList {
  readonly groups: readonly { readonly name: string; readonly preferredVersion: { readonly groupVersion: string } }[];
}

/** Nestor's log API has nothing to delete. It may run on one machine only, whose loss must not keep namespaces from being deleted. */
const logsGroup = 'logs.nestor.dev';

/** Discovers all namespaced resources, in the preferred version of each group. */
export async function discoverNamespaced(client: ObjectClient): Promise<Discovery> {
  const groups = (await client.raw({ method: 'GET', path: '/apis' })) as unknown as GroupList;
  const searched = groups.groups.filter(({ name }) => name !== logsGroup);
  const versions = ['v1', ...searched.map((group) => group.preferredVersion.groupVersion)];
  const found: NamespacedResource[] = [];
  const failures: string[] = [];
  for (const groupVersion of versions) {
    const path = groupVersion === 'v1' ? '/api/v1' : `/apis/${groupVersion}`;
    try {
      const list = (await client.raw({ method: 'GET', path })) as unknown as DeepReadonly<APIResourceList>;
      found.push(...deletable(list, groupVersion));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      failures.push(`${groupVersion}: ${error.message}`);
    }
  }
  return { resources: found, failures };
}

function deletable(list: DeepReadonly<APIResourceList>, groupVersion: string): NamespacedResource[] {
  const slash = groupVersion.indexOf('/');
  return (list.resources ?? [])
    .filter(
      ({ namespaced, name, verbs }) =>
        namespaced && !name.includes('/') && verbs.includes('delete') && verbs.includes('list'),
    )
    .map(({ name, verbs }) => ({
      group: slash < 0 ? '' : groupVersion.slice(0, slash),
      version: groupVersion.slice(slash + 1),
      plural: name,
      canDeleteCollection: verbs.includes('deletecollection'),
    }));
}

/** Objects in one request. Its duration and the memory for its response then do not depend on the size of the namespace. */
const PAGE_SIZE = 100;

type Item = DeepReadonly<KubernetesObject>;

/** The response to a list, or to the deletion of a collection. An aggregated API may respond to the deletion with a Status. */
interface Page {
  readonly metadata?: { readonly continue?: string };
  readonly items?: readonly Item[] | null;
}

export interface Remaining {
  readonly count: number;
  /** Number of objects by finalizer. */
  readonly finalizers: ReadonlyMap<string, number>;
  /** The longest grace period of the remaining objects, in seconds. */
  readonly graceSeconds: number;
}

/** Deletes all objects of one resource in the namespace. @returns the objects that remain */
export async function deleteContent(
  client: ObjectClient,
  resource: NamespacedResource,
  namespace: string,
): Promise<Remaining> {
  const prefix = resource.group === '' ? `/api/${resource.version}` : `/apis/${resource.group}/${resource.version}`;
  const path = `${prefix}/namespaces/${namespace}/${resource.plural}`;
  if ((await list(client, path, 1).next()).done === true) return summarize([]);
  const body = { kind: 'DeleteOptions', apiVersion: 'v1', propagationPolicy: 'Background' };
  if (resource.canDeleteCollection) {
    let token: string | undefined;
    do token = (await requestPage(client, { method: 'DELETE', path, body }, PAGE_SIZE, token)).metadata?.continue;
    while (token);
  } else {
    for await (const { metadata } of list(client, path, PAGE_SIZE))
      await client.raw({ method: 'DELETE', path: `${path}/${metadata?.name}`, body });
  }
  return summarize(list(client, path, PAGE_SIZE));
}

async function requestPage(client: ObjectClient, call: RawCall, limit: number, token?: string): Promise<Page> {
  return (await client.raw({ ...call, path: withQuery(call.path, { limit, continue: token }) })) as Page;
}

/** Requests each page when its first object is needed. */
async function* list(client: ObjectClient, path: string, limit: number): AsyncGenerator<Item> {
  try {
    let token: string | undefined;
    do {
      const page = await requestPage(client, { method: 'GET', path }, limit, token);
      yield* page.items ?? [];
      token = page.metadata?.continue;
    } while (token);
  } catch (error) {
    // The resource no longer exists, or cannot be listed: it does not block the deletion.
    if (!(error instanceof ApiError && (error.code === 404 || error.code === 405))) throw error;
  }
}

async function summarize(objects: Iterable<Item> | AsyncIterable<Item>): Promise<Remaining> {
  const finalizers = new Map<string, number>();
  let [count, graceSeconds] = [0, 0];
  for await (const { metadata } of objects) {
    count++;
    for (const finalizer of metadata?.finalizers ?? []) finalizers.set(finalizer, (finalizers.get(finalizer) ?? 0) + 1);
    graceSeconds = Math.max(graceSeconds, Number(metadata?.deletionGracePeriodSeconds ?? 0));
  }
  return { count, finalizers, graceSeconds };
}
