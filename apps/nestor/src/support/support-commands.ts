import { type Command } from 'commander';
import { dataDir } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';

export function addSupportCommands(root: Command): void {
  root
    .command('support-bundle')
    .description('collect status, settings and logs for a bug report, without secrets')
    .addOption(dataDir())
    .option('-o, --output <file>', 'the archive to create (default: nestor-support-<time>.tar.gz)')
    .action(lazyCommand(async () => (await import('./support-bundle.js')).writeSupportBundle));
}
