import { hostname, userInfo } from 'node:os';
import { type ClusterAccess, KubeconfigError, loadKubeconfig } from '#client';
import { withCluster } from '#cluster';
import { errorMessage, hasReason, scaleTimeout, systemClock, withTimeout } from '#machinery';
import { type AgentClient } from '../connection/agent-client';
import { type LaptopContexts } from './laptop-contexts';
import { collectFacts, shareCa } from './machine-facts';
import { readFromCommand } from './remote-command';

const API_MS = scaleTimeout(20_000);
const MAX_BASE_LENGTH = 56;

/**
 * Gives the laptop a context for the cluster of the agent's server, with an administrator of its own. A context that works already stays.
 * Prints a note if the laptop cannot reach the API.
 */
export async function grantAccess(agent: AgentClient, contexts: LaptopContexts, context: string): Promise<void> {
  const { dialog, name: destination } = agent.machine;
  const existing = contexts.find(context) && (await loadContext(context));
  if (existing && shareCa(existing.ca ?? '', (await collectFacts(agent.machine)).caPem)) {
    const { self, apiUrl } = await agent.describeCluster();
    if (existing.server === apiUrl && (await tryApi(existing)) === undefined)
      return contexts.addDestinations(context, { [self.name]: destination });
  }
  const users = JSON.parse(await readFromCommand(agent, ['user', 'list', '--output=json'])) as { name: string }[];
  const user = chooseUserName(
    `${localUser()}-${hostname().split('.')[0]}`,
    users.map(({ name }) => name),
  );
  const content = await readFromCommand(agent, ['user', 'add', user, '--role=cluster-admin']);
  const access = await loadKubeconfig({ content });
  const { self } = await agent.describeCluster();
  await contexts.setAccess(
    context,
    { server: access.server, caPem: access.ca!, token: access.token! },
    { [self.name]: destination },
  );
  dialog.say(`The context ${context} in ${contexts.fileFor(context)} has the administrator ${user}.`);
  const problem = await tryApi(access);
  if (problem !== undefined)
    dialog.note(
      `Note: this computer cannot use the API at ${access.server}: ${problem}. If your provider has a firewall in front of the machine, open the TCP ports 80, 443 and ${new URL(access.server).port} there.`,
    );
}

/** A valid name of a user that is not taken. */
function chooseUserName(wanted: string, taken: readonly string[]): string {
  const words =
    wanted
      .toLowerCase()
      .slice(0, MAX_BASE_LENGTH)
      .match(/[a-z0-9]+/g) ?? [];
  const base = words.length > 1 ? words.join('-') : `${words[0] ?? 'admin'}-laptop`;
  let name = base;
  for (let number = 2; taken.includes(name); number++) name = `${base}-${number}`;
  return name;
}

/** Undefined for a context that kubectl could not use either. */
export function loadContext(context: string): Promise<ClusterAccess | undefined> {
  return loadKubeconfig({ context }).catch((error: unknown) => {
    if (error instanceof KubeconfigError) return undefined;
    throw error;
  });
}

function localUser(): string {
  try {
    return userInfo().username;
  } catch {
    // In a container, the user ID may have no name.
    return process.env['USER'] ?? '';
  }
}

/** @returns why the API does not accept the credentials */
export function tryApi(access: ClusterAccess): Promise<string | undefined> {
  const late = (): Error => new Error(`it did not respond within ${API_MS / 1000} s`);
  return withCluster(access, (client) =>
    withTimeout(systemClock, API_MS, client.raw({ method: 'GET', path: '/api' }), late),
  ).then(
    () => undefined,
    (error: unknown) => (hasReason(error, 'Unauthorized') ? 'it refuses the token' : errorMessage(error)),
  );
}
