import { listNodeUses } from '#host';
import { UserError } from '#machinery';
import { SettingsError } from '#process';
import { type Dialog, shellWord } from '#terminal';
import { ClusterConfig, listServerUses } from '../../../composition';
import { type AgentClient } from '../connection/agent-client';
import { type SshMachines } from '../connection/ssh-machine';
import { chooseAddress, collectAddresses } from './choose-address';
import { type CommandLine, type Flag, flagValue, hasFlag, withDefaults } from './command-line';
import { grantAccess } from './grant-access';
import { installedAgent } from './installation';
import { LaptopContexts } from './laptop-contexts';
import { collectFacts } from './machine-facts';
import { type RemoteCommand } from './remote-command';
import {
  describeFirewall,
  type PreparedMachine,
  refuseOccupied,
  setUpMachine,
  withTemporaryNestor,
} from './set-up-machine';

// The commands that make an empty machine the first server of a cluster.

/** `nestor server init --ssh` */
export async function initOverSsh(dialog: Dialog, machines: SshMachines, command: RemoteCommand): Promise<void> {
  const { line } = command;
  const destination = flagValue(line, '--ssh')!;
  const contexts = await LaptopContexts.read();
  const context = flagValue(line, '--context') ?? defaultContext(destination);
  const existing = contexts.find(context);
  const known = Object.values(existing?.destinations ?? {});
  if (existing !== undefined && !known.includes(destination)) throw contextTaken(context, existing.file);
  const config = settingsOf(command);
  const machine = await machines.connect(destination);
  const facts = await collectFacts(machine);
  if (facts.role !== undefined && facts.initCommandId !== command.id) {
    const advice = `nestor server config set changes its settings. For a kubeconfig, run: nestor user add <name> --role cluster-admin --ssh ${destination}\n`;
    refuseOccupied(machine, facts, facts.role === 'server' ? advice : '');
  }
  // The machine was reinstalled. Its context is replaced only if the old cluster had no other machine.
  if (facts.role === undefined && known.length > 1) throw contextTaken(context, existing!.file);
  const { runtime, firewall } = config.options;
  const usesWireGuard = config.environmentOf('node-agent')['OVERLAY'] === 'wireguard';
  const { agent, options }: PreparedMachine = facts.role
    ? { agent: installedAgent(machine), options: {} }
    : await setUpMachine(machine, facts, line, {
        goal: 'the first server of a new cluster',
        uses: listServerUses(config, runtime === 'auto' ? 'native' : runtime),
        effects: [...(firewall ? [describeFirewall(usesWireGuard, facts)] : []), describeContext(contexts, context)],
      });
  await command.run(agent, { ...options, context, complete: await completeInit(agent, command) });
  await grantAccess(agent, contexts, context);
  const flag = `--context ${shellWord(context)}`;
  dialog.say(`
Give a team its domain:  nestor team add <name> --domain <domain> ${flag}
Deploy its project:      nestor compose up ${flag}
Add a server:            nestor server join --ssh <machine> ${flag}`);
}

/** `nestor server check --ssh` */
export async function checkOverSsh(machines: SshMachines, command: RemoteCommand): Promise<void> {
  const machine = await machines.connect(flagValue(command.line, '--ssh')!);
  const facts = await collectFacts(machine);
  if (facts.role === 'server') return command.run(installedAgent(machine));
  await withTemporaryNestor(machine, facts, async (agent) =>
    command.run(agent, { complete: await completeInit(agent, command) }),
  );
}

/** `nestor server restore --ssh` */
export async function restoreOverSsh(machines: SshMachines, command: RemoteCommand): Promise<void> {
  const { line } = command;
  const destination = flagValue(line, '--ssh')!;
  const contexts = await LaptopContexts.read();
  const context = flagValue(line, '--context') ?? defaultContext(destination);
  const existing = contexts.find(context);
  if (existing !== undefined && existing.destinations === undefined) throw contextTaken(context, existing.file);
  const machine = await machines.connect(destination);
  const facts = await collectFacts(machine);
  if (facts.role === 'worker') refuseOccupied(machine, facts);
  const run = async ({ agent, options }: PreparedMachine): Promise<void> => {
    const { address } = chooseAddress(await collectAddresses(agent));
    // A restore that is resumed keeps its address.
    const defaults: Flag[] = address === undefined || facts.role ? [] : [['--address', address]];
    await command.run(agent, { ...options, context, complete: (given) => withDefaults(given, defaults) });
  };
  const isDryRun = hasFlag(line, '--dry-run');
  if (isDryRun && !facts.role) return withTemporaryNestor(machine, facts, (agent) => run({ agent, options: {} }));
  const isRestic = line.operands[0]?.startsWith('restic:') === true;
  const runtime = flagValue(line, '--runtime') ?? 'auto';
  // On a server, the command finishes an interrupted restore, or refuses.
  const prepared = facts.role
    ? { agent: installedAgent(machine), options: {} }
    : await setUpMachine(machine, facts, line, {
        goal: 'the first server of the cluster in the backup',
        // The backup's settings may need more, for which the machine asks when it has read them.
        uses: [
          'servers',
          ...listNodeUses(runtime === 'auto' ? 'native' : runtime, 'wireguard'),
          ...(isRestic ? (['incremental backups'] as const) : []),
        ],
        effects: [describeContext(contexts, context)],
      });
  await run(prepared);
  if (!isDryRun) await grantAccess(prepared.agent, contexts, context);
}

function defaultContext(destination: string): string {
  return `nestor-${destination.replace(/^.*[@/]/, '')}`;
}

function contextTaken(context: string, file: string): UserError {
  return new UserError(
    `${file} has a context ${context} for another cluster, and nothing was changed. Choose another name with --context, or run: kubectl config delete-context ${shellWord(context)}`,
  );
}

function describeContext(contexts: LaptopContexts, context: string): string {
  const file = contexts.fileFor(context);
  const earlier = contexts.find(context)?.destinations;
  if (earlier === undefined) return `adds the context ${context} to ${file}`;
  return `replaces the context ${context} in ${file}, which then no longer reaches the cluster on ${Object.values(earlier).join(', ')}`;
}

/** The flags for what `--ssh` turns on, unless the user's flags or the file of `--config` decide it. */
function listDefaults({ line, files }: RemoteCommand): Flag[] {
  const defaults: readonly Flag[] = [['--ingress'], ['--firewall'], ['--overlay', 'wireguard']];
  return defaults.filter(
    ([flag]) => !hasFlag(line, flag, flag.replace('--', '--no-')) && !files.config?.values.has(flag.slice(2)),
  );
}

/** The settings that decide which packages the server needs, and whether it gets a firewall. @throws UserError */
function settingsOf(command: RemoteCommand): ClusterConfig {
  const line = withDefaults(command.line, listDefaults(command));
  const overlay = flagValue(line, '--overlay');
  const runtime = flagValue(line, '--runtime');
  const replicatedVolumes = flagValue(line, '--replicated-volumes');
  const firewall = line.flags.findLast(([flag]) => flag.endsWith('-firewall'))?.[0];
  const flagged = { overlay, runtime, replicatedVolumes, firewall: firewall && firewall === '--firewall' };
  try {
    const given = Object.fromEntries(
      Object.entries(flagged).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
    );
    return new ClusterConfig(command.files.config?.values ?? new Map()).with(given, 'the command line');
  } catch (error) {
    throw error instanceof SettingsError ? new UserError(error.message, { cause: error }) : error;
  }
}

/** Resolves with a function that adds the defaults and the machine's addresses to the command line. */
async function completeInit(agent: AgentClient, command: RemoteCommand): Promise<(line: CommandLine) => CommandLine> {
  const values = command.files.config?.values;
  const given = flagValue(command.line, '--address') ?? values?.get('components.node-agent.NODE_IP')?.text;
  const { address, publicAddress } = chooseAddress(await collectAddresses(agent), given);
  const defaults = listDefaults(command);
  if (address !== undefined) defaults.push(['--address', address]);
  if (publicAddress !== undefined && !values?.has('publicAddresses'))
    defaults.push(['--public-addresses', `${address}=${publicAddress}`]);
  return (line) => withDefaults(line, defaults);
}
