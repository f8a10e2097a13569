import { type Command, InvalidArgumentError, Option } from 'commander';
import { dataDir, outputOption, withPlanOptions } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';

/** Adds the commands of `nestor store`. */
export function addStoreCommands(store: Command): void {
  store.addHelpText(
    'after',
    '\nThe default of --endpoints is the store members of the data directory (nestor up --ha, or nestor store trio).',
  );
  store
    .command('trio')
    .description('run three store members in the foreground, without a cluster, to try them with etcdctl')
    .addOption(dataDir())
    .option('--log-level <level>', 'trace, debug, info, warn, error or silent', 'warn')
    .action(lazyCommand(async () => (await import('./store-trio.js')).storeTrio));
  withStoreOptions(store.command('status'))
    .description('print the status of each member: leader, term, applied index, revision')
    .addOption(outputOption())
    .addHelpText('after', '\nFails if a member does not respond or reports errors.')
    .action(lazyCommand(async () => (await import('./store-status.js')).storeStatus));
  addMemberCommands(
    store
      .command('member')
      .description('list and change the members; make one change at a time, and only while all members are healthy'),
  );
  addSnapshotCommands(store.command('snapshot').description('save, inspect and restore snapshots'));
  withPlanOptions(withStoreOptions(store.command('migrate')))
    .description('copy all keys to an etcd cluster or another Nestor store')
    .requiredOption(
      '--to <urls>',
      'target endpoints, comma separated: etcd://host:port (without TLS) or https://host:port',
      commaSeparated,
    )
    .option('--to-ca-file <file>', 'CA certificate to verify the target')
    .option('--to-cert-file <file>', 'client certificate for the target')
    .option('--to-key-file <file>', 'key of the client certificate')
    .option('--overwrite', 'allow a target that has keys: the same keys are overwritten, others stay', false)
    .addHelpText(
      'after',
      "\nStop the gateways first, so that nothing writes to the source. The target's revision is raised above that of the source, so that" +
        '\nclients never see it decrease; this takes one write for each revision. Keys lose their leases. At the end all keys are compared.\n' +
        '\nExample:\n  nestor store migrate --to etcd://10.0.0.1:2379,etcd://10.0.0.2:2379',
    )
    .action(lazyCommand(async () => (await import('./store-migrate.js')).migrate));
}

function addMemberCommands(member: Command): void {
  withStoreOptions(member.command('list'))
    .description('print the members')
    .addOption(outputOption())
    .action(lazyCommand(async () => (await import('./store-member.js')).listMembers));
  withStoreOptions(member.command('add'))
    .description('add a member to the configuration, and print the settings to start it with')
    .argument('<name>', 'STORE_NAME of the member')
    .requiredOption('--peer-urls <urls>', 'URLs for the other members, comma separated', commaSeparated)
    .option(
      '--learner',
      'add it as a learner, without a vote until it is promoted; safer, since the quorum does not change',
      false,
    )
    .addHelpText('after', '\nExample:\n  nestor store member add m4 --peer-urls https://10.0.0.4:2380 --learner')
    .action(lazyCommand(async () => (await import('./store-member.js')).addMember));
  withStoreOptions(member.command('remove'))
    .description('remove a member permanently, even if it is down')
    .argument('<member>', 'ID or name of the member')
    .addHelpText(
      'after',
      '\nA member that lost its disk cannot come back: remove it, and add another on an empty directory.',
    )
    .action(lazyCommand(async () => (await import('./store-member.js')).removeMember));
  withStoreOptions(member.command('promote'))
    .description('promote a learner that has caught up to a voting member')
    .argument('<member>', 'ID or name of the member')
    .action(lazyCommand(async () => (await import('./store-member.js')).promoteMember));
  withStoreOptions(member.command('update'))
    .description('change the peer URLs of a member')
    .argument('<member>', 'ID or name of the member')
    .requiredOption('--peer-urls <urls>', 'new URLs for the other members, comma separated', commaSeparated)
    .action(lazyCommand(async () => (await import('./store-member.js')).updateMember));
}

function addSnapshotCommands(snapshot: Command): void {
  withPlanOptions(withStoreOptions(snapshot.command('save')))
    .description('download a snapshot of a running store, and verify its checksum')
    .argument('<file>', 'output file; it is created only when the download is complete')
    .action(lazyCommand(async () => (await import('./store-snapshot.js')).saveSnapshot));
  const bare = '--skip-hash-check';
  const bareHelp = "the file has no SHA-256 checksum at its end, because it was copied from a member's directory";
  snapshot
    .command('status')
    .description('verify a snapshot, and print its revision, number of keys and members')
    .addOption(outputOption())
    .argument('<file>', 'a saved snapshot')
    .option(bare, bareHelp, false)
    .action(lazyCommand(async () => (await import('./store-snapshot.js')).showSnapshot));
  snapshot
    .command('restore')
    .description('create the data directory of a member of a new cluster from a snapshot')
    .argument('<file>', 'a saved snapshot; use the same file for all members')
    .requiredOption('--data-dir <directory>', 'STORE_DATA_DIR of the member; must be new or empty')
    .option('--name <name>', 'STORE_NAME of the member', 'store')
    .option(
      '--initial-cluster <members>',
      'STORE_INITIAL_CLUSTER: all members as name=peer-URL, comma separated',
      commaSeparated,
    )
    .option('--initial-cluster-token <token>', 'STORE_INITIAL_CLUSTER_TOKEN', 'nestor')
    .option(
      '--initial-peer-urls <urls>',
      'STORE_PEER_URLS of the member; default: those in --initial-cluster',
      commaSeparated,
    )
    .option('--bump-revision <count>', 'number to add to the revision; default: 1000000000', wholeNumber)
    .option(bare, bareHelp, false)
    .addHelpText(
      'after',
      '\nWithout --initial-cluster the store has one member. Cluster and member IDs are new, so old members cannot connect.\n' +
        '\nClients have seen revisions later than the snapshot, and the new cluster must not use them again. Its first revision is therefore' +
        '\nhigher by --bump-revision, and earlier ones are compacted, so that watches fail and clients list again. The default is enough for' +
        '\n1000 writes a second for eleven days after the snapshot. Use less only if you know the last revision of the old cluster.',
    )
    .action(lazyCommand(async () => (await import('./store-snapshot.js')).restore));
}

function withStoreOptions(command: Command): Command {
  return command
    .addOption(dataDir())
    .addOption(
      new Option('--endpoints <urls>', 'store members, comma separated: https://host:port,…').argParser(commaSeparated),
    )
    .option('--ca-file <file>', 'CA certificate to verify the members')
    .option('--cert-file <file>', 'client certificate')
    .option('--key-file <file>', 'key of the client certificate');
}

function commaSeparated(text: string): string[] {
  return text
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '');
}

function wholeNumber(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) throw new InvalidArgumentError('must be a whole number.');
  return value;
}
