import { type Command } from 'commander';
import { lazyCommand } from '../options/lazy-command';
import { durationMs, exitOnUsageError, integer, list, repeated } from '../options/parsers';

const testExamples = `
Examples:
  nestor test -- go test ./...
  nestor test --nodes 3 -f config/crds -- pytest`;

const exploreExamples = `
Example:
  nestor explore -f config/crds --steps test/steps -- ./bin/manager

Exit codes:
  0  every run has ended as the run without faults
  1  a fault has led to another result
  2  the scenario cannot be explored`;

function withClusterOptions(command: Command): Command {
  return command
    .usage('[options] -- <command...>')
    .option('-f, --filename <path>', 'a file or folder of manifests to apply first; can be repeated', repeated)
    .option('--nodes <count>', 'simulated nodes; with 0, pods stay pending', integer(0, 1000), 1)
    .option('--without <components>', 'controllers that do not run: scheduler,job-controller', list);
}

export function addTestCommands(root: Command): void {
  withClusterOptions(root.command('test'))
    .description('run a command with a fresh simulated cluster in KUBECONFIG, and return its exit code')
    .argument('<command...>', 'the program and its arguments')
    .option('--shared', 'for go test: one cluster for all packages, instead of one for each')
    .addHelpText('after', testExamples)
    .action(lazyCommand(async () => (await import('./run-test.js')).runTest));
  withClusterOptions(root.command('explore'))
    .description('find out what crashes, failed writes and stale caches do to an operator in any language')
    .argument('<command...>', 'the operator, which finds the cluster through KUBECONFIG')
    .requiredOption('--steps <folder>', 'its entries are applied in order, or deleted if the name ends with "delete"')
    .option('--reset <program>', 'runs before each run, to undo what the operator does outside the cluster')
    .option('--check <program>', 'gets the name of each finished step, and fails if something is wrong')
    .option('--ignore <text>', 'accept the differences that contain this text; can be repeated', repeated)
    .option('--faults <kinds>', 'the kinds to try, such as "down,crash after"; default: all', list)
    .option('--replay <fault>', 'try only the fault that a report has named')
    .option('--settle-time <duration>', "time for the operator's retries after each step; default: 5s", durationMs)
    .option(
      '--idle-time <duration>',
      'the operator is idle after this time without traffic; default: 300ms',
      durationMs,
    )
    .addHelpText('after', exploreExamples)
    .exitOverride(exitOnUsageError)
    .action(lazyCommand(async () => (await import('./explore.js')).explore));
}
