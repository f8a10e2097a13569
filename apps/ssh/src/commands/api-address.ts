import { isIP } from 'node:net';
import { readContext } from '#client';
import { errorMessage, UserError } from '#machinery';
import { type Dialog, shellWord } from '#terminal';
import { type SshMachines } from '../connection/ssh-machine';
import { type ClusterDescription } from '../protocol';
import { installedAgent } from './installation';
import { type LaptopContext, type LaptopContexts, readContextCa } from './laptop-contexts';
import { collectFacts, shareCa } from './machine-facts';

// A kubeconfig has one address for the API. Without a virtual address, that is the address of one server, which can fail or leave.

export interface AddressCheck {
  /** Servers to ask, in this order. */
  readonly destinations: readonly string[];
  /** False: only prints the command that changes the context. */
  readonly mayEdit: boolean;
  /** Names or addresses of a server that has just been taken out. The others may still list it for a moment. */
  readonly departed?: readonly string[];
}

/** `gone`: no server has the address any more. `down`: the server with the address does not respond. */
export function judgeApiHost(
  host: string,
  { machines, apiHosts }: ClusterDescription,
  departed: readonly string[] = [],
): 'fine' | 'gone' | 'down' {
  const server = machines
    .filter(({ isServer, name, address }) => isServer && !departed.includes(name) && !departed.includes(address))
    .find(({ address, publicAddress }) => [address, publicAddress].includes(host));
  if (server !== undefined) return server.version === undefined ? 'down' : 'fine';
  // A name is the user's own choice.
  return isIP(host) === 0 || apiHosts.includes(host) ? 'fine' : 'gone';
}

/** Changes the server URL of the kubeconfig context's cluster from `from` to `to`, and prints that change. */
export async function moveContext(
  dialog: Dialog,
  contexts: LaptopContexts,
  { name }: LaptopContext,
  from: string,
  to: string,
): Promise<void> {
  await contexts.setServer(name, to);
  dialog.say(`The context ${name} now uses the API at ${to}, in place of ${from}.`);
}

/** The command with which the user can do what `moveContext` does. */
export function formatMove({ cluster }: LaptopContext, url: string): string {
  return `kubectl config set-cluster ${shellWord(cluster)} --server ${url}`;
}

/** Keeps a context usable when its cluster's servers have changed. A failure is only a note, because the user's command has ended. */
export async function checkApiAddress(
  dialog: Dialog,
  machines: SshMachines,
  contexts: LaptopContexts,
  context: LaptopContext,
  { destinations, mayEdit, departed }: AddressCheck,
): Promise<void> {
  const { server = '' } = await readContext({ context: context.name });
  if (!URL.canParse(server)) return;
  let failure: unknown;
  for (const destination of destinations) {
    try {
      const machine = await machines.connect(destination);
      const { role, caPem } = await collectFacts(machine);
      if (role !== 'server' || !shareCa(caPem, await readContextCa(context.name))) continue;
      const cluster = await installedAgent(machine).describeCluster();
      const verdict = judgeApiHost(new URL(server).hostname, cluster, departed);
      if (verdict === 'fine' || cluster.self.version === undefined) return;
      if (verdict === 'gone' && mayEdit) return await moveContext(dialog, contexts, context, server, cluster.apiUrl);
      const command = formatMove(context, cluster.apiUrl);
      return dialog.note(
        `Note: the context ${context.name} uses the API at ${server}, which is ${verdict}. To use ${cluster.self.name}, run: ${command}`,
      );
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      failure = error;
    }
  }
  if (failure !== undefined && mayEdit)
    dialog.note(
      `Note: cannot check whether the context ${context.name} still has a server's address: ${errorMessage(failure)}`,
    );
}
