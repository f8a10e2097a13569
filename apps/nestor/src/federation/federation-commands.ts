import { type Command } from 'commander';
import { dataDir, kubeconfigHelp, outputOption } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';

/** Adds the commands of `nestor federation`. */
export function addFederationCommands(federation: Command): void {
  federation
    .command('join')
    .description('add a cluster, Nestor or any other Kubernetes; run it again to renew its credentials')
    .argument('<name>', 'name of the cluster in the federation')
    .requiredOption('--cluster-kubeconfig <file>', 'kubeconfig of an administrator of the cluster that joins')
    .option('--label <labels>', 'labels for policies to select it by: tier=production,provider=local')
    .option('--region <name>', 'region of the cluster')
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .action(lazyCommand(async () => (await import('./federation-members.js')).joinFederation));
  federation
    .command('unjoin')
    .description('remove a cluster; its workloads move to the others')
    .argument('<name>', 'name of the cluster in the federation')
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .action(lazyCommand(async () => (await import('./federation-members.js')).unjoinFederation));
  federation
    .command('list')
    .description('print the member clusters')
    .addOption(outputOption())
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .action(lazyCommand(async () => (await import('./federation-members.js')).listMembers));
}
