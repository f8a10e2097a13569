import { type Command } from 'commander';
import { acceptOption, dataDir, kubeconfigHelp, outputOption } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';
import { list, seconds } from '../options/parsers';

export function addUserCommands(root: Command): void {
  const user = root.command('user').description('give people access to the cluster, and end it');
  const command = (name: string, description: string): Command =>
    user.command(name).description(description).addOption(dataDir()).option('--kubeconfig <file>', kubeconfigHelp);

  command('add', 'create a user with a role, and print their kubeconfig')
    .argument('<user>', 'name of the user')
    .requiredOption('--role <role>', 'view, deploy, edit, admin, cluster-admin, or another ClusterRole or Role')
    .option('-n, --namespace <names>', 'where the role applies; can be repeated (default: the whole cluster)', list)
    .option('--expires <duration>', 'lifetime of the token, such as 90d (default: ten years)', seconds(600, 2 ** 32))
    .option('--server <url>', "URL of the API in the kubeconfig (default: this server's, or the administrator's)")
    .addOption(acceptOption())
    .addHelpText('after', '\nExample:\n  nestor user add ann --role edit --namespace shop > ann.kubeconfig')
    .action(lazyCommand(async () => (await import('./user.js')).addUser));
  command('grant', 'give a user a role in a further namespace; their kubeconfig stays valid')
    .argument('<user>', 'name of the user')
    .requiredOption('--role <role>', 'as for nestor user add')
    .requiredOption('-n, --namespace <name>', 'where the role applies')
    .action(lazyCommand(async () => (await import('./user.js')).grantRole));
  command('list', 'print the users and their roles')
    .alias('ls')
    .addOption(outputOption())
    .action(lazyCommand(async () => (await import('./user.js')).listUsers));
  command('remove', "end a user's access; their kubeconfig never works again")
    .alias('rm')
    .argument('<user>', 'name of the user')
    .action(lazyCommand(async () => (await import('./user.js')).removeUser));
}
