import {
  Backoff,
  type Discovery,
  type KubernetesClient,
  type KubernetesObject,
  type ObjectList,
  type ResourceType,
  metadataOnly,
  pathOf,
  sleep,
} from '../kubernetes';

const pageSize = 500;
/** Of each kind, the first 5,000 objects are searched. */
const maximumPages = 10;
/** The browser has only six connections to the server, and the rest of the page needs some of them. */
const parallelRequests = 3;
const shortestPauseMs = 5_000;
const longestPauseMs = 60_000;
/** A long search of a large cluster is followed by a long pause. */
const pausePerSearch = 30;

export const isOwnedBy = (owner: KubernetesObject, { metadata }: KubernetesObject): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) ?? false;

/**
 * Searches all kinds for objects that `owner` owns, because the API cannot be asked for them. Repeats that until the signal
 * is aborted, and calls `onFound` once for each kind. Kinds that the user may not list are left out. Never rejects.
 */
export async function findDependentTypes(
  client: KubernetesClient,
  discovery: Discovery,
  owner: KubernetesObject,
  signal: AbortSignal,
  onFound: (type: ResourceType) => void,
): Promise<void> {
  const { clock, random } = client.environment;
  const backoff = new Backoff(random, shortestPauseMs, longestPauseMs);
  let types = discovery.types.filter((type) => canDependOn(owner, type));
  while (!signal.aborted) {
    const start = clock.now();
    const queue = types.values();
    const found = new Set<ResourceType>();
    const search = async (): Promise<void> => {
      for (const type of queue) {
        if (!(await ownsSome(client, owner, type, signal))) continue;
        found.add(type);
        onFound(type);
      }
    };
    await Promise.all(Array.from({ length: parallelRequests }, search));
    types = types.filter((type) => !found.has(type));
    await sleep(clock, Math.max(backoff.next(), (clock.now() - start) * pausePerSearch), signal);
  }
}

/** The garbage collector follows the owners of types with these verbs. An object in a namespace owns only objects there. */
function canDependOn({ metadata }: KubernetesObject, { verbs, isNamespaced, plural }: ResourceType): boolean {
  const isCollected = ['list', 'watch', 'delete'].every((verb) => verbs.includes(verb));
  return isCollected && plural !== 'events' && (isNamespaced || metadata.namespace === undefined);
}

async function ownsSome(
  client: KubernetesClient,
  owner: KubernetesObject,
  type: ResourceType,
  signal: AbortSignal,
): Promise<boolean> {
  const path = pathOf(type, { namespace: owner.metadata.namespace });
  let token: string | undefined;
  for (let page = 0; page < maximumPages && !signal.aborted; page += 1) {
    const query = { limit: pageSize, continue: token };
    const list = await client
      .request<ObjectList>('GET', path, { accept: metadataOnly, query, signal })
      .catch(() => undefined);
    if (signal.aborted) return false;
    if (list?.items?.some((item) => isOwnedBy(owner, item))) return true;
    token = list?.metadata.continue || undefined;
    if (token === undefined) return false;
  }
  return false;
}
