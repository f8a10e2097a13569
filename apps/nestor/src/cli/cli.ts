import { Command, CommanderError } from 'commander';
import { version } from '#cluster';
import { repairSearchPath } from '#host';
import { UserError } from '#machinery';
import { ChildExit, addClusterFlags } from '#terminal';
import { addBusCommands } from '../bus/bus-commands';
import { addClusterCommands } from '../cluster/cluster-commands';
import { addComposeCommands } from '../compose/compose-commands';
import { addDiagnosisCommands } from '../diagnosis/diagnosis-commands';
import { addFederationCommands } from '../federation/federation-commands';
import { addImageCommands } from '../image/image-commands';
import { addMonitoringCommands } from '../monitoring/monitoring-commands';
import { addNodeCommands } from '../node/node-commands';
import { addMicroserviceCommands, addOperatorCommands } from '../operator/operator-commands';
import { adviseOnOutage, rememberSelection } from '../options/cluster-advice';
import { integer } from '../options/parsers';
import { addPkiCommands } from '../pki/pki-commands';
import { addServerCommands } from '../server/server-commands';
import { addSnapshotCommands } from '../snapshot/snapshot-commands';
import { addStoreCommands } from '../store/store-commands';
import { addSupportCommands } from '../support/support-commands';
import { addTeamCommands } from '../team/team-commands';
import { addTestCommands } from '../test-cluster/test-commands';
import { addTokenCommands } from '../token/token-commands';
import { addUserCommands } from '../user/user-commands';
import { addVolumeCommands } from '../volume/volume-commands';
import { addClusterOptions } from './cluster-options';
import { addGeneralCommands } from './general-commands';
import { groupCommands } from './help-groups';
import { selectCluster } from './select-cluster';
import { addSshOptions, divertToSsh } from './ssh-options';

/**
 * For these commands, only their own group is declared. Declaring all commands takes 15 ms, which is a tenth of `compose ps`, and memory
 * that a running cluster would keep. None of them takes `--ssh`.
 */
const ownGroups = new Map([
  ['compose', addComposeCommands],
  ['up', addClusterCommands],
  ['run', addClusterCommands],
]);

/** Parses the command line and runs the command. Resolves with the exit code. Prints a `UserError` without a stack trace. */
export async function runCli(argv: readonly string[]): Promise<number> {
  const { PATH } = process.env;
  if (PATH !== undefined) process.env['PATH'] = repairSearchPath(PATH);
  try {
    const [, , name = ''] = argv;
    await program(ownGroups.get(name))
      // So that `compose exec web node --version` is not Nestor's flag.
      .enablePositionalOptions(name === 'compose')
      .parseAsync([...argv]);
    return 0;
  } catch (error) {
    if (error instanceof CommanderError || error instanceof ChildExit) return error.exitCode;
    if (error instanceof UserError) console.error(`nestor: ${addClusterFlags(error.message)}`);
    else console.error((await import('./describe-failure.js')).describeFailure(error));
    await adviseOnOutage(error);
    return 1;
  }
}

/** The tree of all commands. */
export function program(addCommands = addAllCommands): Command {
  const root = new Command('nestor')
    .description('Kubernetes for a laptop, for tests, and for a few servers. Start with: nestor up')
    .version(`nestor ${version}`, '-V, --version', 'print the version')
    .exitOverride()
    .showHelpAfterError('(nestor --help lists the commands)');
  addCommands(root);
  addClusterOptions(root);
  if (addCommands === addAllCommands) addSshOptions(root, runRelayed);
  groupCommands(root);
  return root.hook('preAction', async (_, command) => {
    await divertToSsh(command);
    const context: unknown = command.getOptionValue('context');
    await selectCluster(command);
    rememberSelection(command, context);
  });
}

/** Runs a command of `--ssh` as if its arguments had been on this process's command line. */
async function runRelayed(args: readonly string[]): Promise<void> {
  process.argv = [...process.argv.slice(0, 2), ...args];
  await program().parseAsync(process.argv);
}

function addAllCommands(root: Command): void {
  addClusterCommands(root);
  addMonitoringCommands(root);
  addDiagnosisCommands(root);
  addTestCommands(root);
  addServerCommands(root);
  addVolumeCommands(
    root.command('volume').description('manage replicated volumes and deleted claims of a cluster of servers'),
  );
  addTokenCommands(root.command('token').description('bootstrap tokens for joining nodes'));
  addNodeCommands(root.command('node').description('join this machine to a cluster as a node, or clean up after it'));
  addSnapshotCommands(
    root.command('snapshot').description('save a cluster with its volumes, and restore it'),
    integer(0, 65535),
  );
  addStoreCommands(root.command('store').description("members, snapshots and migration of the cluster's store"));
  addFederationCommands(root.command('federation').description('the member clusters of nestor up --federation'));
  addImageCommands(root.command('image').description("build, load and pull images for the cluster's pods"));
  addTeamCommands(root);
  addUserCommands(root);
  addOperatorCommands(root.command('operator').description('write an operator in TypeScript, for any Kubernetes'));
  addMicroserviceCommands(root.command('microservice').description('write a NestJS service that reacts to the bus'));
  addBusCommands(root.command('bus').description("the events on the cluster's bus, and credentials for NATS clients"));
  addComposeCommands(root);
  addSupportCommands(root);
  addPkiCommands(
    root.command('pki').description('keys and certificates of servers, and of components in separate processes'),
  );
  addGeneralCommands(root);
}
