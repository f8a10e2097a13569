import { type Command, Option } from 'commander';
import { scaleTimeout } from '#machinery';
import { terminalDialog } from '#terminal';
import { acceptOption, outputOption, withPlanOptions } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';
import { durationMs } from '../options/parsers';

type CommandFactory = (name: string, description: string) => Command;

/** Through the API, the servers use their own settings instead. */
const serverOptions =
  'dataDir keyFile s3Endpoint s3Region s3CredentialsFile s3CaFile sshKeyFile sshKnownHostsFile'.split(' ');

/**
 * Adds `nestor server backup`, `nestor server restore` and `nestor upgrade`.
 * @param creating adds a subcommand of `server` with the options of `init` and `join`
 */
export function addBackupCommands(
  root: Command,
  server: Command,
  creating: CommandFactory,
  dataDir: () => Option,
): void {
  const commands = () => import('./server-backup.js');
  const operations = () => import('../../../server/index.js');
  const backup = server
    .command('backup')
    .description('take and list backups of the cluster, and restore parts of them');
  withRemoteOptions(backup.command('create', { isDefault: true }))
    .description('back up the store, keys, settings and local volumes to backupLocation of cluster.yaml')
    .option('--unlock', 'first remove all locks of the restic repository, which no other restic may be using')
    .addOption(dataDir())
    .addOption(outputOption())
    .allowExcessArguments()
    .hook('preAction', (create) => {
      if (create.args.length > 0)
        backup.error(`error: unknown command '${create.args[0]}'; use create, list, read, restore or store`);
    })
    .action(lazyCommand(async () => (await commands()).createBackup));
  withLocationOptions(withRemoteOptions(backup.command('list')))
    .alias('ls')
    .description('print the backups')
    .argument('[location]', "as in backupLocation; default: the locations of this cluster's servers")
    .addOption(dataDir())
    .addOption(outputOption())
    .action(lazyCommand(async () => (await commands()).showBackups));
  withLocationOptions(backup.command('read'))
    .description('print a backup as a tar archive, to take single volumes from it')
    .argument('<backup>', 'a backup, as backup list prints it')
    .action(lazyCommand(async () => (await commands()).printBackup));
  withPlanOptions(
    withLocationOptions(withRemoteOptions(backup.command('restore')), ' (default: backupKeyFile)'),
    'check the backup, and only print what would be restored',
  )
    .description("restore a namespace, a claim or a machine's volumes into the running cluster")
    .argument('<backup>', 'a backup, as backup list prints it')
    .option('-n, --namespace <name>', 'restore this namespace, with the data of its claims')
    .option('--claim <namespace/name>', 'restore this PersistentVolumeClaim, with its data')
    .option('--node <name>', "restore this machine's volumes")
    .option('--as <name>', 'give the namespace or the claim another name')
    .option('--to-node <name>', 'put the volumes on this machine')
    .option('--overwrite', 'replace objects that exist; the previous volume of a claim is retained', false)
    .option('--stopped', 'for a drill: restore the namespace, but start none of its workloads and CronJobs')
    .addOption(dataDir())
    .action(lazyCommand(async () => (await commands()).restorePart));
  backup
    .command('store')
    .description("back up the store, keys and settings to this server's disk, without volumes")
    .addOption(dataDir())
    .action(lazyCommand(async () => (await commands()).createStoreBackup));
  backup
    .command('scheduled', { hidden: true })
    .addOption(dataDir())
    .action(lazyCommand(async () => (await commands()).runScheduledBackup));
  backup
    .command('volumes', { hidden: true })
    .addOption(dataDir())
    .action(lazyCommand(async () => (await commands()).sendVolumes));
  const restore = creating('restore', 'make this empty machine the first server of the cluster in a backup');
  withPlanOptions(withLocationOptions(restore), 'check the backup and this machine, and only print the plan')
    .argument('<backup>', 'a backup, or a location for its latest complete backup')
    .option('--alone', 'run the applications of all machines here, instead of waiting for the others to join', false)
    .option('--skip-unreadable', 'leave out the volumes and images whose data in a restic repository is damaged')
    .action(lazyCommand(async () => (await import('./server-lifecycle.js')).lifecycle.restore));
  server
    .command('act', { hidden: true })
    .addOption(dataDir())
    .action(lazyCommand(async () => (await operations()).runAction));
  server
    .command('installed', { hidden: true })
    .addOption(dataDir())
    .action(lazyCommand(async () => (await import('./server-installed.js')).printInstalledVersion));
  root
    .command('upgrade')
    .description('take a backup, and restart one server at a time with the version that is installed on them')
    .addOption(dataDir())
    .option('--no-backup', 'take no backup first')
    .addOption(acceptOption())
    .addOption(
      new Option('--timeout <duration>', 'time for each server to become healthy')
        .argParser(durationMs)
        .default(scaleTimeout(300_000), `${scaleTimeout(5)}m`),
    )
    .action(lazyCommand(async () => (await operations()).upgradeCluster.bind(undefined, terminalDialog)));
}

function withRemoteOptions(command: Command): Command {
  return command
    .addOption(new Option('--context <name>', 'act through the API of this context').conflicts(serverOptions))
    .addOption(new Option('--kubeconfig <file>', 'act through the API in this kubeconfig').conflicts(serverOptions));
}

function withLocationOptions(command: Command, keyDefault = ''): Command {
  return command
    .option('--key-file <file>', `file with the key of encrypted backups${keyDefault}`)
    .option('--s3-endpoint <url>', 'URL of the S3 server (default: AWS)')
    .option('--s3-region <region>', 'region of the bucket (default: us-east-1)')
    .option(
      '--s3-credentials-file <file>',
      'like ~/.aws/credentials (default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)',
    )
    .option('--s3-ca-file <file>', 'CA certificate of the S3 server')
    .option('--ssh-key-file <file>', 'private key for the SFTP server of a restic repository')
    .option('--ssh-known-hosts-file <file>', 'host key of that server, as ssh-keyscan prints it');
}
