import { nameOfType } from '../cluster';
import {
  type Discovery,
  type KubernetesClient,
  type ObjectList,
  type ResourceType,
  metadataOnly,
  pathOf,
} from '../kubernetes';
import { objectPath } from '../router';
import { type Entry } from './ranking';

/**
 * Types left out of the search: they have many objects, which are reached through the objects they belong to. Lines of logs are
 * not objects, and have no name.
 */
const ignored = new Set([
  'events',
  'events.events.k8s.io',
  'endpoints',
  'endpointslices.discovery.k8s.io',
  'leases.coordination.k8s.io',
  'controllerrevisions.apps',
  'componentstatuses',
  'pods.metrics.k8s.io',
  'nodes.metrics.k8s.io',
  'entries.logs.nestor.dev',
  'histogram.logs.nestor.dev',
]);

/** What people look for most comes first, both in loading and among equally good matches. */
const preferred = ['deployments.apps', 'services', 'pods', 'statefulsets.apps', 'nodes', 'namespaces', 'jobs.batch'];

const pageSize = 1000;
const maximumObjects = 30_000;
const parallelRequests = 4;

const priority = (type: ResourceType) => {
  const index = preferred.indexOf(nameOfType(type));
  return index < 0 ? preferred.length : index;
};

export const searchedTypes = (discovery: Discovery): ResourceType[] =>
  discovery.types
    .filter((type) => type.verbs.includes('list') && !ignored.has(nameOfType(type)))
    .sort((a, b) => priority(a) - priority(b));

/**
 * Loads the names of all objects that the user may list. `onEntries` gets them page by page. Types that are refused are left
 * out: the user may not know what they contain.
 */
export async function loadObjects(
  client: KubernetesClient,
  types: readonly ResourceType[],
  onEntries: (entries: Entry[]) => void,
  signal: AbortSignal,
): Promise<void> {
  let count = 0;
  const queue = [...types];
  const worker = async () => {
    for (let type = queue.shift(); type && !signal.aborted; type = queue.shift()) {
      let token: string | undefined;
      do {
        const query = { limit: pageSize, continue: token };
        const list = await client.list(type, {}, { accept: metadataOnly, query, signal }).catch(() => undefined);
        if (!list) break;
        count += list.items.length;
        onEntries(toEntries(type, list));
        token = list.metadata.continue;
      } while (token && count < maximumObjects);
    }
  };
  await Promise.all(Array.from({ length: parallelRequests }, worker));
}

function toEntries(type: ResourceType, { items }: ObjectList): Entry[] {
  const resource = nameOfType(type);
  const weight = preferred.length - priority(type);
  return items.map(({ metadata: { name = '', namespace, labels } }) => {
    const path = objectPath({ resource, namespace, name });
    return { id: pathOf(type, { namespace, name }), name, namespace, labels, kind: type.kind, path, weight };
  });
}
