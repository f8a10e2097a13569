import { type Command } from 'commander';
import { dataDir, outputOption } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';
import { seconds } from '../options/parsers';

const kubeconfigHelp = 'default: KUBECONFIG, ~/.kube/config, or that in the data directory';
const resourcesHelp = 'as for kubectl (pods, deploy), or subjects (nestor.event.apps.*)';

export function addBusCommands(bus: Command): void {
  bus
    .command('watch')
    .description('print the changes of objects, as the controllers get them')
    .argument('[resources...]', `${resourcesHelp}; default: all that you may watch, except Leases`)
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .option('-n, --namespace <name>', 'only the objects in this namespace')
    .option('--existing', 'begin with the objects that exist', false)
    .addOption(outputOption())
    .action(lazyCommand(async () => (await import('./bus.js')).watch));
  bus
    .command('credentials')
    .description('write the files with which a NATS client subscribes to the events')
    .argument('[resources...]', `${resourcesHelp}; default: all that you may watch`)
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .option('--directory <directory>', 'where bus.creds and bus-ca.crt are written', '.')
    .option(
      '--duration <duration>',
      'how long the credentials are valid, at most 24h (default: 1h)',
      seconds(1, 24 * 3600),
    )
    .addOption(outputOption())
    .action(lazyCommand(async () => (await import('./bus.js')).writeCredentials));
}
