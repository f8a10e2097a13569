import { type Command } from 'commander';
import { type AdministratorOptions } from '#cluster';
import { errorMessage, hasReason, UserError } from '#machinery';
import { type VolumeAction } from '#servers-api';
import { terminalDialog } from '#terminal';
import { acceptOption, dataDir, kubeconfigHelp, outputOption, withPlanOptions } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';

type Flags = AdministratorOptions & { readonly dryRun: boolean; readonly yes: boolean };

const server = () => import('../../../server/index.js');
const volumes = async (flags: Flags) => new (await server()).VolumeCommands(terminalDialog, flags);
const act = (type: VolumeAction) =>
  async function (this: Command): Promise<void> {
    const [claim = '', snapshot] = this.args;
    const flags = this.opts<Flags>();
    await (await volumes(flags)).act(type, claim, { ...flags, snapshot });
  };

const snapshotHelp = 'its name; or an age such as 1h, for the latest hourly or daily snapshot of at least that age';

export function addVolumeCommands(volume: Command): void {
  const command = (name: string, description: string): Command =>
    volume.command(name).description(description).addOption(dataDir()).option('--kubeconfig <file>', kubeconfigHelp);
  const forClaim = (name: string, description: string): Command =>
    command(name, description).argument(
      '<claim>',
      'namespace/name; without a namespace, in that of --context, or in default',
    );

  command('list', 'print where the copies are, their age, and the data that has no claim')
    .option('--unclaimed', 'print only the data that has no claim, also as JSON', false)
    .addOption(outputOption())
    .action(lazyCommand(async () => (await import('./list.js')).printVolumes));
  withPlanOptions(forClaim('promote', 'continue from a standby, without the last writes of a lost machine'))
    .option('--to <server>', 'default: the server with the youngest copy')
    .addOption(acceptOption())
    .action(act('volumes/promote'));
  withPlanOptions(
    forClaim('accept-loss', 'confirm that the writes which a failover has left behind are not needed'),
  ).action(act('volumes/accept-loss'));
  forClaim('snapshot', 'take a snapshot now, which stays until you delete it')
    .option('--as <name>', 'name of the snapshot (default: from the time)')
    .action(act('volumes/snapshot'));
  withPlanOptions(forClaim('rollback', 'return a claim to a snapshot, and keep its present state as another'))
    .argument('<snapshot>', snapshotHelp)
    .addOption(acceptOption())
    .action(act('volumes/rollback'));
  forClaim('snapshots', 'print the hourly, daily and named snapshots, and those that were kept aside')
    .addOption(outputOption())
    .action(lazyCommand(async () => (await import('./list.js')).printSnapshots));
  forClaim('restore', 'create a new claim from a snapshot')
    .argument('<snapshot>', snapshotHelp)
    .requiredOption('--as <name>', 'name of the new claim, in the same namespace')
    .action(act('volumes/restore'));
  withPlanOptions(forClaim('delete-snapshot', 'delete a named snapshot, or one that was kept aside'))
    .argument('<snapshot>', 'its name')
    .action(act('volumes/delete-snapshot'));
  withPlanOptions(forClaim('migrate', 'move a claim that no pod uses from local-path to a replicated volume'))
    .option('--class <name>', 'the new StorageClass', 'replicated')
    .option('--size <quantity>', "the new size, which is enforced (default: the claim's)")
    .action(async (claim: string, flags: Flags & { class: string }) =>
      (await volumes(flags)).migrate(claim, flags).catch(explainRefusal),
    );
  withPlanOptions(forClaim('undelete', 'bring back a deleted claim, with its data'))
    .option('--volume <name>', 'which one, if several deleted claims had this name')
    .option('--as <claim>', 'another name for the claim; without a namespace, in the same one')
    .addOption(acceptOption())
    .action(act('volumes/undelete'));
  withPlanOptions(command('adopt', 'give data on a disk its claim back, and keep the volume that this claim has now'))
    .argument('<volume>', 'as nestor status or nestor volume list prints it')
    .option('--as <claim>', 'another claim, as namespace/name')
    .option('--size <quantity>', 'the size of the claim (default: the size that it had)')
    .addOption(acceptOption())
    .action(async (name: string, flags: Flags) => (await volumes(flags)).adopt(name, flags).catch(explainRefusal));
  withPlanOptions(command('discard', 'delete data that has no claim, for good'))
    .argument('<volume>', 'as nestor volume list prints it')
    .action(async (name: string, flags: Flags) => (await volumes(flags)).discard(name, flags).catch(explainRefusal));
}

function explainRefusal(error: unknown): never {
  if (!hasReason(error, 'Forbidden')) throw error;
  throw new UserError(`this command needs an administrator of the cluster: ${errorMessage(error)}`);
}
