import { type Command, Option } from 'commander';
import { acceptOption, dataDir, outputOption, withPlanOptions } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';

const snapshotHelp = 'a name, or the path of a file: anything with a dot or a slash';

export function addSnapshotCommands(snapshot: Command, parsePort: (text: string) => number): void {
  withPlanOptions(snapshot.command('save'))
    .description('save the objects, keys, settings and local volumes of a running or stopped cluster')
    .argument('<snapshot>', snapshotHelp)
    .addOption(dataDir())
    .addOption(
      new Option(
        '--images <which>',
        "images to include; local: those in the cluster's registry, and those of the native runtime that were not pulled",
      )
        .choices(['local', 'all', 'none'])
        .default('local'),
    )
    .option('--no-pause', 'let containers keep writing to volumes, whose data may then be inconsistent')
    .addOption(acceptOption())
    .option('--force', 'replace an existing snapshot without a question, like --yes', false)
    .addHelpText('after', '\nExamples:\n  nestor snapshot save seeded\n  nestor snapshot save ./seeded.tar')
    .action(lazyCommand(async () => (await import('./snapshot.js')).saveSnapshot));
  withPlanOptions(snapshot.command('restore'))
    .description('replace a cluster by a snapshot, or create one from it, and start it in the background')
    .argument('<snapshot>', snapshotHelp)
    .addOption(dataDir())
    .option('--port <port>', "port of the API server; default: the cluster's, or a free one", parsePort)
    .addHelpText(
      'after',
      '\nExamples:\n  nestor snapshot restore seeded               discard all changes since the snapshot\n  nestor snapshot restore seeded --name copy   a second cluster beside the first',
    )
    .action(lazyCommand(async () => (await import('./snapshot.js')).restoreSnapshot));
  snapshot
    .command('list')
    .alias('ls')
    .description('print the snapshots that have a name')
    .addOption(outputOption())
    .action(lazyCommand(async () => (await import('./snapshot.js')).listSnapshots));
  withPlanOptions(snapshot.command('delete'))
    .alias('rm')
    .description('delete snapshots')
    .argument('<name...>', 'names of snapshots')
    .action(lazyCommand(async () => (await import('./snapshot.js')).removeSnapshots));
  snapshot
    .command('export', { hidden: true })
    .requiredOption('--data-dir <directory>')
    .action(lazyCommand(async () => (await import('./snapshot-transfer.js')).exportSnapshot));
  snapshot
    .command('volumes', { hidden: true })
    .requiredOption('--data-dir <directory>')
    .action(lazyCommand(async () => (await import('../../../local/index.js')).serveVolumeWork));
  snapshot
    .command('import', { hidden: true })
    .requiredOption('--data-dir <directory>')
    .addOption(new Option('--step <step>').choices(['stage', 'swap', 'discard']).default('stage'))
    .action(lazyCommand(async () => (await import('./snapshot-transfer.js')).importSnapshot));
}
