import { eventSubject } from '#bus';
import { type ObjectClient } from '#client';
import { Discovery } from '#client/discovery';
import { ApiError, errorMessage, UserError } from '#machinery';

/**
 * The subjects of resources that are named as for kubectl: `pods`, `deploy,rs`. Subjects stay as they are. Undefined without names.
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
    const { group, plural, namespaced } = await discovery.byName(name).catch((error: unknown) => {
      throw error instanceof ApiError ? error : new UserError(errorMessage(error), { cause: error });
    });
    if (needsNamespaces && !namespaced) throw new UserError(`${plural} are in no namespace; leave out --namespace`);
    subjects.push(eventSubject(group, plural));
  }
  return subjects.length === 0 ? undefined : subjects;
}

/**
 * What a watch of all resources leaves out. Leases change every second also in an idle cluster, and Events are served in two groups.
 * @param needsNamespaces also leaves out the resources whose objects are in no namespace
 */
export async function findUnwantedSubjects(client: ObjectClient, needsNamespaces: boolean): Promise<string[]> {
  const clusterScoped = needsNamespaces
    ? (await new Discovery(client).all()).filter(({ namespaced }) => !namespaced)
    : [];
  return [
    eventSubject('coordination.k8s.io', 'leases'),
    eventSubject('events.k8s.io', 'events'),
    ...clusterScoped.map(({ group, plural }) => eventSubject(group, plural)),
  ];
}
