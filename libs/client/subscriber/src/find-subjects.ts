import { allResources, type ResourceDefinition } from '#api';
import { eventSubject } from '#bus';
import { type ObjectClient } from '#client';
import { Discovery, hasName } from '#client/discovery';
import { ApiError, errorMessage, UserError } from '#machinery';

/**
 * Converts resource names as kubectl takes them (`pods`, `deploy,rs`) to NATS subjects. A name that is a subject already is kept.
 * Returns undefined if there are no names.
 * @param needsNamespaces rejects resources whose objects are in no namespace
 */
export async function findSubjects(
  client: ObjectClient,
  names: readonly string[],
  needsNamespaces = false,
): Promise<string[] | undefined> {
  const discovery = new Discovery(client);
  const subjects: string[] = [];
  for (const name of names.flatMap((list) => list.split(','))) {
    if (name.startsWith('nestor.event.')) {
      subjects.push(name);
      continue;
    }
    if (name === 'all') throw new UserError('for all resources, name none');
    if (name.includes('/'))
      throw new UserError(`${name} is one object, and the bus has whole resources: name ${name.split('/')[0]}`);
    const { group, plural, namespaced } = findBuiltIn(name) ?? (await discover(discovery, name));
    if (needsNamespaces && !namespaced) throw new UserError(`${plural} are in no namespace; leave out --namespace`);
    subjects.push(eventSubject(group, plural));
  }
  return subjects.length === 0 ? undefined : subjects;
}

/** Discovery takes a request for each group, which is many seconds on a slow line. */
function findBuiltIn(name: string): ResourceDefinition | undefined {
  return allResources.find((resource) => hasName(resource, name));
}

function discover(discovery: Discovery, name: string): Promise<ResourceDefinition> {
  return discovery.byName(name).catch((error: unknown) => {
    throw error instanceof ApiError ? error : new UserError(errorMessage(error), { cause: error });
  });
}

/**
 * What a watch of all resources leaves out. Leases change every second also in an idle cluster, and Events are served in two groups.
 * @param needsNamespaces also leaves out the built-in resources whose objects are in no namespace
 */
export function listUnwantedSubjects(needsNamespaces: boolean): string[] {
  const clusterScoped = allResources.filter(({ namespaced }) => needsNamespaces && !namespaced);
  return [
    eventSubject('coordination.k8s.io', 'leases'),
    eventSubject('events.k8s.io', 'events'),
    ...clusterScoped.map(({ group, plural }) => eventSubject(group, plural)),
  ];
}
