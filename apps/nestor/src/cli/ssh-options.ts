import { type Command } from 'commander';
import { UserError } from '#machinery';
import { ChildExit, terminalDialog } from '#terminal';
import { acceptOption } from '../options/common-options';
import { commandPath, commandsOf, hasOption } from './cluster-options';

type Flag = readonly [name: string, value?: string];

const takesSsh =
  /^(server (?!run|act|installed|archive|backup (scheduled|volumes)).*|(volume|team|user|token) .*|node (join|reset)|pki rotate-ca|store status|status|why|logs|upgrade|support-bundle)$/;
const setsUpMachine = /^(server (init|join|restore)|node join)$/;

const contextHelp: Readonly<Record<string, string>> = {
  'server init': 'with --ssh: the context to add to your kubeconfig (default: nestor-<host>)',
  'server restore': 'with --ssh: the context to add to your kubeconfig, or to replace (default: nestor-<host>)',
  'server join': 'with --ssh: the cluster to join',
  upgrade: 'with --ssh: the context that remembers how ssh reaches the other machines',
};

/** The flags of each command as the user has typed them, before any parser has read their values. */
const typedFlags = new WeakMap<Command, Flag[]>();

/** Adds `--ssh` to the commands for servers and workers, and `nestor remote`, which runs them there. Call it after all commands are added. */
export function addSshOptions(root: Command, runCommand: (args: readonly string[]) => Promise<void>): void {
  for (const command of commandsOf(root).filter((one) => one.commands.length === 0)) {
    const path = commandPath(command);
    if (!takesSsh.test(path)) continue;
    const more = path === 'upgrade' ? '; repeat it for machines that are not at their addresses' : '';
    command.option('--ssh <user@host>', `run this on that machine, as root or with sudo, through your ssh${more}`);
    if (path in contextHelp) command.option('--context <name>', contextHelp[path]);
    if (path.endsWith(' join')) command.option('--via <user@host>', 'with --ssh: a server of the cluster to join');
    if (setsUpMachine.test(path) && !hasOption(command, '--yes'))
      command.option('--yes', 'do not ask for confirmation');
    if (setsUpMachine.test(path)) command.addOption(acceptOption());
    const flags: Flag[] = [];
    typedFlags.set(command, flags);
    for (const option of command.options)
      command.on(`option:${option.name()}`, (value?: string) => flags.push([option.long!, value]));
  }
  const ssh = () => import('../../../ssh/index.js');
  const remote = root.command('remote', { hidden: true });
  remote.command('agent').action(async () => (await ssh()).serveAgent());
  remote.command('job <id>').action(async (id: string) => (await ssh()).serveJob(id));
  remote.command('command').action(async () => runCommand(await (await ssh()).receiveCommand()));
}

/** If the command has `--ssh`, runs it on that machine, and throws `ChildExit` so that it does not run here too. */
export async function divertToSsh(command: Command): Promise<void> {
  const flags = typedFlags.get(command) ?? [];
  const name = commandPath(command);
  if (flags.some(([flag]) => flag === '--ssh')) {
    await (await import('../../../ssh/index.js')).runOverSsh(terminalDialog, { name, operands: command.args, flags });
    throw new ChildExit(0);
  }
  const [needsSsh] = flags.find(([flag]) => flag === '--via' || (flag === '--context' && name in contextHelp)) ?? [];
  if (needsSsh !== undefined)
    throw new UserError(`${needsSsh} needs --ssh. Add --ssh user@host, or run the command on that machine, with sudo`);
}
