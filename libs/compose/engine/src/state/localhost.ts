// The addresses that services have below `localhost`, on a cluster of `nestor up`.
import { resources, type Service } from '#api';
import { type DeepReadonly, ignoring, pollUntil } from '#machinery';
import { localhostConfigMap, type LocalhostListener, localhostName, localhostPortAnnotation } from '#network';
import { type ProjectObjects } from './project-objects';
import { type Session } from './session';

/** The cluster loads the listener's code when the first Service has a name. */
const LISTENER_WAIT = { timeoutMs: 3000, intervalMs: 50 };

export function hasLocalhostName({ metadata }: DeepReadonly<Pick<Service, 'metadata'>>): boolean {
  return metadata?.annotations?.[localhostPortAnnotation] !== undefined;
}

/** Undefined if no Service has a name, or if the user may not read it. */
export async function readListener({ client }: ProjectObjects): Promise<LocalhostListener | undefined> {
  return (await ignoring(client.get(resources.configMaps, localhostConfigMap), 'NotFound', 'Forbidden'))?.data;
}

export function formatUrl({ metadata }: DeepReadonly<Service>, { port }: LocalhostListener): string | undefined {
  if (port === undefined) return undefined;
  const host = localhostName(metadata?.namespace ?? '', metadata?.name ?? '');
  return port === '80' ? `http://${host}` : `http://${host}:${port}`;
}

/** Waits until the cluster serves the names, and prints a note if it does not. */
export async function waitForListener({ objects, reporter }: Session): Promise<void> {
  const read = (): Promise<LocalhostListener | undefined> =>
    ignoring(objects.client.get(resources.configMaps, localhostConfigMap), 'NotFound').then((found) => found?.data);
  const outdated = 'the running cluster may be of an older version; restart it with nestor down and nestor up';
  const wait = async (): Promise<string | undefined> => {
    const listener = await pollUntil(objects.clock, LISTENER_WAIT, read);
    return listener === undefined ? outdated : listener.error;
  };
  const problem = await ignoring(wait(), 'Forbidden');
  if (problem !== undefined) reporter.note(undefined, `the services have no addresses below localhost: ${problem}`);
}
