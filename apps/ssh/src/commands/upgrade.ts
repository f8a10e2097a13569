import { compareVersions, version } from '#cluster';
import { errorMessage, UserError } from '#machinery';
import { ChildExit, type Dialog } from '#terminal';
import { withHost } from '../connection/destination';
import { type SshMachine, type SshMachines } from '../connection/ssh-machine';
import { type ClusterDescription, type ClusterMachine } from '../protocol';
import { flagValue, flagValues } from './command-line';
import { type Installation } from './installation';
import { type Destinations, LaptopContexts } from './laptop-contexts';
import { collectFacts, installedFolder, type MachineFacts, shareCa } from './machine-facts';
import { type RemoteCommand } from './remote-command';
import { stageNestor } from './set-up-machine';

interface Reached {
  readonly machine: SshMachine;
  readonly facts: MachineFacts;
}

/**
 * `nestor upgrade --ssh`: copies this laptop's version to all machines, installs it when all have it, and runs `nestor upgrade` on the
 * first, which restarts one machine at a time.
 */
export async function upgradeOverSsh(dialog: Dialog, machines: SshMachines, command: RemoteCommand): Promise<void> {
  const reach = async (destination: string): Promise<Reached> => {
    const machine = await machines.connect(destination);
    return { machine, facts: await collectFacts(machine) };
  };
  const named: Reached[] = [];
  for (const destination of flagValues(command.line, '--ssh')) named.push(await reach(destination));
  const first = named[0]!;
  if (first.facts.role !== 'server')
    throw new UserError(`${first.machine.name} is not a server; give --ssh a server first`);
  checkLocation(first);
  refuseDowngrade(first.machine.name, first.facts.installedVersion);
  const contexts = await LaptopContexts.read();
  const contextName = flagValue(command.line, '--context');
  const context =
    contextName === undefined ? contexts.findByDestination(first.machine.name) : contexts.find(contextName);
  if (contextName !== undefined && context === undefined)
    throw new UserError(`the kubeconfig has no context ${contextName}`);

  // The installed version may be too old to describe its cluster.
  const leader = await stageNestor(first.machine, first.facts);
  const before = await leader.agent.describeCluster();
  for (const member of before.machines) refuseDowngrade(member.name, member.version);
  const others = await reachOthers(dialog, before, named, context?.destinations ?? {}, reach);
  const installations = [leader];
  for (const { machine, facts } of others.values()) installations.push(await stageNestor(machine, facts));

  const activated: Installation[] = [];
  for (const installation of installations) if (await installation.activate()) activated.push(installation);
  try {
    await command.run(leader.agent, { context: context?.name });
  } catch (error) {
    // A server would otherwise change its version at its next restart, without a backup.
    if (
      error instanceof ChildExit &&
      activated.length > 0 &&
      !hasRestarted(before, await leader.agent.describeCluster())
    ) {
      for (const installation of activated) await installation.revert();
      dialog.note('No server has restarted, so the machines have their previous version installed again.');
    }
    throw error;
  }
  for (const installation of installations) await installation.finish();
  const reached = [[before.self.name, first] as const, ...others].map(
    ([name, { machine }]) => [name, machine.name] as const,
  );
  if (context !== undefined) await contexts.addDestinations(context.name, Object.fromEntries(reached));
}

/**
 * Connects to each other machine: as `--ssh` names it, as the context remembers it, or at its address with the user and port of the first
 * server. A worker that cannot be reached is left out, and `nestor upgrade` lists it.
 * @returns by the names of the nodes
 */
async function reachOthers(
  dialog: Dialog,
  { self, machines }: ClusterDescription,
  named: readonly Reached[],
  remembered: Destinations,
  reach: (destination: string) => Promise<Reached>,
): Promise<Map<string, Reached>> {
  const first = named[0]!;
  const isMember = ({ facts }: Reached, { address }: ClusterMachine): boolean =>
    facts.addresses.includes(address) && shareCa(facts.caPem, first.facts.caPem);
  const stranger = named.slice(1).find((one) => !machines.some((member) => isMember(one, member)));
  if (stranger !== undefined)
    throw new UserError(
      `${stranger.machine.name} is not a machine of the cluster of ${first.machine.name}; nothing was changed`,
    );
  const others = new Map<string, Reached>();
  for (const member of machines.filter(({ name }) => name !== self.name)) {
    const destination =
      remembered[member.name] ?? withHost(first.machine.destination, member.publicAddress ?? member.address);
    try {
      const reached = named.find((one) => isMember(one, member)) ?? (await reach(destination));
      if (!isMember(reached, member))
        throw new UserError(`${destination} is another machine, or runs without a systemd unit`);
      checkLocation(reached);
      others.set(member.name, reached);
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      const problem = `cannot install Nestor on ${member.name}: ${errorMessage(error)}\nIf ssh reaches it in another way, name it with a further --ssh`;
      if (member.isServer) throw new UserError(`${problem}. Nothing was changed`, { cause: error });
      dialog.note(`Note: ${problem}.`);
    }
  }
  return others;
}

function refuseDowngrade(machine: string, found = ''): void {
  if (compareVersions(found, version) > 0)
    throw new UserError(`${machine} has Nestor ${found}, and this computer the older ${version}; nothing was changed`);
}

function checkLocation({ machine, facts }: Reached): void {
  if (facts.unitProgram === `${installedFolder}/bin/nestor`) return;
  const place = facts.unitProgram === '' ? 'without a systemd unit' : `from ${facts.unitProgram}`;
  throw new UserError(
    `${machine.name} runs Nestor ${place}, and --ssh replaces only ${installedFolder}; install the new version there in the same way as the old, and run nestor upgrade on a server`,
  );
}

/** A server that does not respond may be in the middle of its restart. One that was down before and after has not restarted. */
function hasRestarted(before: ClusterDescription, after: ClusterDescription): boolean {
  const startOf = ({ machines }: ClusterDescription, name: string): number | undefined =>
    machines.find((one) => one.name === name)?.startedAt;
  return before.machines.some(({ name }) => startOf(before, name) !== startOf(after, name));
}
