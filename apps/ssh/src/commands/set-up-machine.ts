import { UserError } from '#machinery';
import { runPlan, unlessRefused } from '#plans';
import { type AgentClient } from '../connection/agent-client';
import { type SshMachine } from '../connection/ssh-machine';
import { type CommandLine, flagValues, hasFlag } from './command-line';
import { Installation } from './installation';
import { type MachineFacts } from './machine-facts';
import { requireNodeLibrary } from './node-library';
import { type RunOptions } from './remote-command';
import { checkPlatform, planSetup, type SetupRequest } from './setup-plan';

/** A machine that has Nestor. `options` lets the command install the packages. */
export interface PreparedMachine {
  readonly agent: AgentClient;
  readonly options: Pick<RunOptions, 'packages' | 'installsPackages'>;
}

/** @param usesWireGuard whether WireGuard is the cluster's overlay */
export function describeFirewall(usesWireGuard: boolean, { programs }: MachineFacts): string {
  const open = ['SSH', 'the API', 'the ingress'];
  if (usesWireGuard) open.push('WireGuard');
  // The firewall asks `wg` for the administrator's own tunnels, because SSH may work only through one of them.
  else if (programs.includes('wg')) open.push('any WireGuard tunnels of your own');
  return `closes all ports except ${open.join(', ')} and those that applications publish`;
}

/** Shows what a command will do to a machine that is in no cluster, has that confirmed, and installs Nestor. */
export async function setUpMachine(
  machine: SshMachine,
  facts: MachineFacts,
  line: CommandLine,
  request: Omit<SetupRequest, 'machine'>,
): Promise<PreparedMachine> {
  const yes = hasFlag(line, '--yes');
  const prepared = await runPlan(
    machine.dialog,
    { yes, accept: flagValues(line, '--accept') },
    {
      collect: async () => facts,
      plan: (known) => planSetup({ ...request, machine: machine.name }, known),
      apply: async ({ architecture, packages }): Promise<PreparedMachine> => {
        const installation = await Installation.stage(machine, facts, architecture);
        await installation.activate();
        await installation.finish();
        const installsPackages = yes ? 'without asking' : 'after asking';
        return { agent: installation.agent, options: { packages, installsPackages } };
      },
    },
  );
  return prepared!;
}

/** For a command that must change nothing: copies Nestor to the machine, and removes it afterwards. */
export async function withTemporaryNestor(
  machine: SshMachine,
  facts: MachineFacts,
  use: (agent: AgentClient) => Promise<void>,
): Promise<void> {
  requireNodeLibrary(machine.name, facts);
  const installation = await stageNestor(machine, facts);
  try {
    await use(installation.agent);
  } finally {
    await installation.discard();
  }
}

/** @throws UserError if the machine cannot run Nestor's archive */
export function stageNestor(machine: SshMachine, facts: MachineFacts): Promise<Installation> {
  const outcome = checkPlatform(machine.name, facts);
  return Installation.stage(machine, facts, typeof outcome === 'string' ? outcome : unlessRefused(outcome));
}

/** @param advice for a server */
export function refuseOccupied(machine: SshMachine, { role }: MachineFacts, advice = ''): never {
  const removal = role === 'server' ? 'nestor server leave' : 'nestor node reset';
  throw new UserError(
    `${machine.name} is a ${role} already, and nothing was changed.\n${advice}To empty it, run: ${removal} --ssh ${machine.name}`,
  );
}
