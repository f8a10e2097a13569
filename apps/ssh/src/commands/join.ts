import { compareVersions, version } from '#cluster';
import { listNodeUses } from '#host';
import { errorMessage, UserError } from '#machinery';
import { nameRisk, type Risk } from '#plans';
import { type Dialog, shellWord } from '#terminal';
import { type AgentClient } from '../connection/agent-client';
import { withHost } from '../connection/destination';
import { type SshMachine, type SshMachines } from '../connection/ssh-machine';
import { type ClusterDescription } from '../protocol';
import { chooseAddress, collectAddresses, isPublic } from './choose-address';
import { type CommandLine, type Flag, flagValue, hasFlag, withDefaults } from './command-line';
import { loadContext } from './grant-access';
import { installedAgent } from './installation';
import { LaptopContexts } from './laptop-contexts';
import { collectFacts, type MachineFacts, shareCa } from './machine-facts';
import { readFromCommand, type RemoteCommand } from './remote-command';
import { describeFirewall, type PreparedMachine, refuseOccupied, setUpMachine } from './set-up-machine';

type Role = 'server' | 'worker';

/** A server of the cluster that a machine joins. Only root on a server may create a token for servers, because that gives all keys. */
interface Inviter {
  readonly agent: AgentClient;
  readonly cluster: ClusterDescription;
  readonly caPem: string;
}

/** `nestor server join --ssh` and `nestor node join --ssh` */
export async function joinOverSsh(
  dialog: Dialog,
  machines: SshMachines,
  command: RemoteCommand,
  role: Role,
): Promise<void> {
  const { line } = command;
  const hasToken = role === 'server' ? line.operands.length > 0 : hasFlag(line, '--token', '--server');
  if (hasToken === hasFlag(line, '--context', '--via'))
    throw new UserError(
      'name the cluster to join in one way: with --context, with --via and one of its servers, or with a token',
    );
  const contexts = await LaptopContexts.read();
  const via = flagValue(line, '--via');
  const context =
    flagValue(line, '--context') ?? (via === undefined ? undefined : contexts.findByDestination(via)?.name);
  const machine = await machines.connect(flagValue(line, '--ssh')!);
  const facts = await collectFacts(machine);
  const inviter = hasToken ? undefined : await findInviter(machines, contexts, line, machine);
  const isElsewhere = inviter !== undefined && facts.caPem !== '' && !shareCa(facts.caPem, inviter.caPem);
  if (facts.role !== undefined && (facts.role !== role || isElsewhere)) refuseOccupied(machine, facts);
  if (inviter !== undefined && facts.role === undefined) checkVersion(inviter);
  const { agent, options }: PreparedMachine = facts.role
    ? { agent: installedAgent(machine), options: {} }
    : await setUpMachine(machine, facts, line, describeJoin(role, facts, inviter?.cluster, context));
  const defaults: Flag[] = role === 'worker' ? [['--systemd']] : [];
  if (inviter === undefined) {
    await command.run(agent, { ...options, complete: (given) => withDefaults(given, defaults) });
    if (role === 'worker') dialog.note(adviseOnWorkerFirewall(machine.name));
    return;
  }

  const addresses = await collectAddresses(agent, inviter.cluster.self.address);
  const addressFlag = role === 'server' ? '--address' : '--node-ip';
  const member = inviter.cluster.machines.find((one) => facts.role && addresses.all.includes(one.address));
  const address = flagValue(line, addressFlag) ?? member?.address ?? addresses.routed;
  if (address === undefined)
    throw new UserError(
      `${machine.name} has no route to ${inviter.cluster.self.address}, the address of the server ${inviter.cluster.self.name}`,
    );
  const isBehindNat = hasFlag(line, '--behind-nat');
  if (!isBehindNat) defaults.push([addressFlag, address]);
  const invitation = await invite(inviter, role, isBehindNat ? '--behind-nat' : `--for=${address}`);
  const complete = (given: CommandLine): CommandLine => ({
    ...withDefaults(given, [...invitation.flags, ...defaults]),
    operands: invitation.operands,
  });
  await command.run(agent, { ...options, context, complete });
  if (role === 'worker' && inviter.cluster.hasFirewall)
    dialog.note(adviseOnWorkerFirewall(machine.name, inviter.agent.machine.name));

  const { machines: members, publicAddresses } = await inviter.agent.describeCluster();
  const { addresses: own } = await collectFacts(machine);
  const joined = members.find((one) => (isBehindNat ? own.includes(one.address) : one.address === address));
  if (context !== undefined && joined !== undefined)
    await contexts.addDestinations(context, {
      [inviter.cluster.self.name]: inviter.agent.machine.name,
      [joined.name]: machine.name,
    });
  const { publicAddress } = chooseAddress(addresses, address);
  if (role === 'server' && publicAddresses.length > 0 && !joined?.publicAddress && publicAddress !== undefined) {
    const setting = `publicAddresses=${[...publicAddresses, `${address}=${publicAddress}`].join(',')}`;
    dialog.say(
      `To serve clients at its public address, run: nestor server config set ${setting} --ssh ${shellWord(machine.name)}`,
    );
  }
}

/** @param cluster undefined if the user has given a token. The check on the machine then finds what else its settings need */
function describeJoin(
  role: Role,
  facts: MachineFacts,
  cluster: ClusterDescription | undefined,
  context: string | undefined,
) {
  const nodeUses = listNodeUses('native', 'none');
  const uses =
    role === 'server'
      ? (cluster?.serverUses ?? (['servers', ...nodeUses] as const))
      : (cluster?.workerUses ?? nodeUses);
  const usesWireGuard = cluster?.serverUses.includes('WireGuard') === true;
  const ownFirewall =
    role === 'server'
      ? describeFirewall(usesWireGuard, facts)
      : 'loads no firewall on the worker itself, so its ports stay open';
  const effects = cluster?.hasFirewall ? ["lets it through the servers' firewalls", ownFirewall] : [];
  const risks =
    role === 'worker' && cluster?.hasFirewall ? facts.addresses.filter(isPublic).map(describeOpenWorker) : [];
  return { goal: `a ${role} of the cluster${context === undefined ? '' : ` ${context}`}`, uses, effects, risks };
}

function describeOpenWorker(address: string): Risk {
  return {
    name: nameRisk('open-worker', address),
    harm: `A worker gets no firewall, so the node ports that the servers' firewall closes are open at the public address ${address}`,
    safeWay:
      "Accept this only if another firewall closes them, such as your provider's or the rules of nestor server firewall",
  };
}

/** A server's supervisor keeps its firewall up to date as machines join and leave. Nothing does that on a worker. */
function adviseOnWorkerFirewall(worker: string, server?: string): string {
  return `Note: ${worker} has no firewall from Nestor, because the setting firewall protects only servers. Its ports, including node ports, are open unless another firewall closes them.
To print rules for it, run: nestor server firewall --ssh ${server === undefined ? '<server>' : shellWord(server)}
Check that they have the worker's SSH port, and load them there with nft -f.`;
}

/** Tries the servers that the context remembers. For a context that was not made with `--ssh`, it tries the host of the API. */
async function findInviter(
  machines: SshMachines,
  contexts: LaptopContexts,
  line: CommandLine,
  joining: SshMachine,
): Promise<Inviter> {
  const via = flagValue(line, '--via');
  const context = flagValue(line, '--context');
  const access = context === undefined ? undefined : await loadContext(context);
  if (context !== undefined && access === undefined)
    throw new UserError(`the kubeconfig has no usable context ${context}; kubectl config get-contexts lists them`);
  const remembered = Object.values(contexts.find(context ?? '')?.destinations ?? {});
  const guessed = access === undefined ? [] : [withHost(joining.destination, new URL(access.server).hostname)];
  const failures: string[] = [];
  for (const destination of via === undefined ? (remembered.length > 0 ? remembered : guessed) : [via]) {
    try {
      const machine = await machines.connect(destination);
      const { role, caPem } = await collectFacts(machine);
      if (role !== 'server') throw new UserError(`${destination} is not a server`);
      if (access !== undefined && !shareCa(caPem, access.ca ?? ''))
        throw new UserError(`${destination} is a server of another cluster than that of the context ${context}`);
      const agent = installedAgent(machine);
      return { agent, caPem, cluster: await agent.describeCluster() };
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      failures.push(errorMessage(error));
    }
  }
  throw new UserError(
    `a join needs root on a server of the cluster, and nothing was changed:\n  ${failures.join('\n  ')}\nName a server with --via user@host`,
  );
}

function checkVersion({ agent, cluster }: Inviter): void {
  const running = cluster.self.version;
  if (running === undefined)
    throw new UserError(
      `the server ${cluster.self.name} does not run; see nestor status --ssh ${agent.machine.name}, or name another with --via`,
    );
  const order = compareVersions(version, running);
  if (order === 0) return;
  const advice =
    order < 0 ? `install ${running} on this computer` : `first run nestor upgrade --ssh ${agent.machine.name}`;
  throw new UserError(`this computer has Nestor ${version}, and the cluster runs ${running}; ${advice}`);
}

/** Creates a short-lived token. @returns what the join command needs of the command that the server prints */
async function invite({ agent }: Inviter, role: Role, flag: string): Promise<Pick<CommandLine, 'operands' | 'flags'>> {
  const command = role === 'server' ? ['server', 'token'] : ['token', 'create'];
  const printed = await readFromCommand(agent, [...command, '--ttl=30m', flag], agent.machine.dialog.note);
  const rest = printed.trim().replace(/^.*? join /, '');
  if (role === 'server') return { operands: [rest], flags: [] };
  // No value has a space.
  const flags = rest.split(/ (?=--)/).map((text) => text.split(' ') as unknown as Flag);
  return { operands: [], flags };
}
