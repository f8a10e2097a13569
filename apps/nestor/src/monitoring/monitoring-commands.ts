import { Command, Option } from 'commander';
import { dataDir, kubeconfigHelp } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';
import { integer } from '../options/parsers';

export function addMonitoringCommands(root: Command): void {
  root
    .command('dashboard')
    .description('open the dashboard in the browser, signed in')
    .addOption(dataDir())
    .option('--url', 'print the link instead; it works once, within five minutes', false)
    .option('--server <url>', 'URL of a dashboard that runs as a separate service')
    .option('--kubeconfig <file>', `for signing in; ${kubeconfigHelp}`)
    .action(lazyCommand(async () => (await import('./dashboard.js')).openDashboard));
  root
    .command('advise')
    .description('recommend CPU and memory requests for containers, from their observed usage')
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .option('-n, --namespace <name>', 'only this namespace')
    .addOption(new Option('-o, --output <format>', 'print all data').choices(['json']))
    .action(lazyCommand(async () => (await import('./advise.js')).advise));
  root
    .command('logs')
    .description('search the logs of containers, also of those that are gone; the first search starts their collection')
    .argument('[query...]', 'timeout -retry "connection refused" status:500 level:error')
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .option('-n, --namespace <name>', "default: the namespace of the kubeconfig's context")
    .option('-A, --all-namespaces', 'all namespaces', false)
    .option('-l, --selector <labels>', 'labels of the pods: app=web,tier!=cache')
    .option('-w, --workload <name>', 'web, deployment/web, deploy/web, sts/db …; also as the first argument')
    .option('-p, --pod <name>', 'a single pod')
    .option('-c, --container <name>', 'containers with this name')
    .option('--since <time>', 'a duration such as 90s, 15m, 2h, 7d, or a time such as 2026-01-31T10:00:00Z')
    .option('--until <time>', 'as --since')
    .option('--tail <count>', 'only the last lines; default: 100 without --since, otherwise all', integer(0, 1e9))
    .option('-f, --follow', 'wait for new lines', false)
    .option('--timestamps', 'print the time of each line', false)
    .addOption(new Option('-o, --output <format>', 'format').choices(['text', 'raw', 'json']).default('text'))
    .addHelpText(
      'after',
      '\nExamples:\n  nestor logs timeout -n shop --since 2h --follow\n  nestor logs level:error -A -o json --tail 20\n  nestor logs -w deployment/web -- -healthz \'"GET /cart"\'',
    )
    .action(lazyCommand(async () => (await import('./logs.js')).searchLogs));
}
