import { errorMessage, pollUntil, scaleTimeout, systemClock, UserError } from '#machinery';
import { type Dialog } from '#terminal';
import { type AgentClient } from '../connection/agent-client';
import { formatMove, judgeApiHost, moveContext } from './api-address';
import { type CommandLine, hasFlag } from './command-line';
import { loadContext, tryApi } from './grant-access';
import { type LaptopContext, type LaptopContexts, readContextCa } from './laptop-contexts';
import { shareCa } from './machine-facts';

// Lets the laptop's context follow a command that has given a server or the API a new address.

/** After a change of settings, a server needs some seconds to take the virtual address. */
const VIRTUAL_ADDRESS_POLLING = { timeoutMs: scaleTimeout(15_000), intervalMs: 1000 };

export function changesServerAddress(line: CommandLine): boolean {
  return line.name === 'server repair' && hasFlag(line, '--address', '--servers');
}

export function changesVirtualAddress({ name, operands }: CommandLine): boolean {
  return /^server config (set|unset)$/.test(name) && operands.some((operand) => /^virtualAddress(=|$)/.test(operand));
}

/** Finds the kubeconfig context by the cluster's CA, because no context has the machine's new SSH address yet. Undefined unless exactly one context has that CA. */
export async function findContextByCa(contexts: LaptopContexts, caPem: string): Promise<LaptopContext | undefined> {
  const found: LaptopContext[] = [];
  for (const context of contexts.listWithDestinations()) {
    // A broken context must not stop a repair.
    const contextCa = await readContextCa(context.name).catch(() => '');
    if (shareCa(caPem, contextCa)) found.push(context);
  }
  return found.length === 1 ? found[0] : undefined;
}

/** Remembers how ssh reaches the agent's server now, and moves the context if no server has its address any more. */
export async function followServerAddress(
  dialog: Dialog,
  agent: AgentClient,
  contexts: LaptopContexts,
  context: LaptopContext,
): Promise<void> {
  await warnOnFailure(dialog, context, async () => {
    const access = await loadContext(context.name);
    if (access === undefined) return;
    const cluster = await agent.describeCluster();
    const isGone = judgeApiHost(new URL(access.server).hostname, cluster) === 'gone';
    // A cluster that was restored from a backup has the CA of the original, which may still serve this context.
    if (isGone && (await tryApi(access)) === undefined)
      return dialog.note(
        `Note: the context ${context.name} is unchanged, because its API at ${access.server} still responds.`,
      );
    await contexts.addDestinations(context.name, { [cluster.self.name]: agent.machine.name });
    if (isGone) await moveContext(dialog, contexts, context, access.server, cluster.apiUrl);
  });
}

/** The addresses of the API that belong to no single server. Empty if the server cannot tell, which the user's command then reports. */
export async function readSharedHosts(agent: AgentClient): Promise<readonly string[]> {
  try {
    return (await agent.describeCluster()).apiHosts;
  } catch (error) {
    if (error instanceof UserError) return [];
    throw error;
  }
}

/**
 * Moves the context to a new virtual address if the laptop reaches the API there, and away from one that was given up.
 * @param formerHosts what `readSharedHosts` has returned before the change
 */
export async function followVirtualAddress(
  dialog: Dialog,
  agent: AgentClient,
  contexts: LaptopContexts,
  context: LaptopContext,
  formerHosts: readonly string[],
): Promise<void> {
  await warnOnFailure(dialog, context, async () => {
    const access = await loadContext(context.name);
    if (access === undefined) return;
    const cluster = await agent.describeCluster();
    const { apiUrl, machines } = cluster;
    const host = new URL(access.server).hostname;
    const isOfServer = (one: string): boolean =>
      machines.some(({ isServer, address, publicAddress }) => isServer && [address, publicAddress].includes(one));
    const gainsFailover = isOfServer(host) && !isOfServer(new URL(apiUrl).hostname);
    // A former virtual address can still respond for a moment. An address that the cluster never had is the user's choice, such as a tunnel.
    const isLost = judgeApiHost(host, cluster) === 'gone' && formerHosts.includes(host);
    if (!gainsFailover && !isLost) return;
    const responds = async (): Promise<boolean> => (await tryApi({ ...access, server: apiUrl })) === undefined;
    if (await pollUntil(systemClock, VIRTUAL_ADDRESS_POLLING, responds))
      return moveContext(dialog, contexts, context, access.server, apiUrl);
    dialog.note(
      `Note: this computer cannot use the API at ${apiUrl}, so the context ${context.name} keeps ${access.server}. To move it later, run: ${formatMove(context, apiUrl)}`,
    );
  });
}

/** The user's command has succeeded, so a failure here must not fail it. */
async function warnOnFailure(dialog: Dialog, context: LaptopContext, update: () => Promise<void>): Promise<void> {
  try {
    await update();
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    dialog.note(`Note: cannot update the addresses in the context ${context.name}: ${errorMessage(error)}`);
  }
}
