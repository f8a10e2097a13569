import { type Command } from 'commander';
import { dataDir, kubeconfigHelp, outputOption } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';
import { list } from '../options/parsers';

export function addTeamCommands(root: Command): void {
  const team = root.command('team').description('keep the teams that share a cluster from harming each other');
  const command = (name: string, description: string): Command =>
    team.command(name).description(description).addOption(dataDir()).option('--kubeconfig <file>', kubeconfigHelp);
  const change = (name: string, description: string): Command =>
    command(name, description)
      .argument('<team>', 'name of the team')
      .option('--domain <names>', 'add a domain, with all names below it; can be repeated', list)
      .option('-n, --namespace <names>', "add a namespace; can be repeated (for a new team: the team's name)", list)
      .option('--storage <size>', 'limit for the claims of each namespace together (for a new team: 10Gi)')
      .option('--memory <size>', "limit for the memory limits of each namespace's pods together, or none")
      .option('--cpu <cores>', "limit for the CPU requests of each namespace's pods together, or none")
      .option('--quota <name=limit>', 'any other limit of a ResourceQuota, such as pods=80; can be repeated', list)
      .option('--dry-run', 'only print what would be refused', false)
      .option('--force', 'go on although existing objects would be refused', false);

  change('add', 'create a team from new or existing namespaces')
    .addHelpText('after', '\nExample:\n  nestor team add shop --domain shop.example.com --storage 50Gi')
    .action(lazyCommand(async () => (await import('./team.js')).addTeam));
  change('set', "change a team's domains, namespaces or limits")
    .option('--remove-domain <names>', 'release a domain', list)
    .option('--remove-namespace <names>', 'take a namespace out of the team; its contents stay', list)
    .action(lazyCommand(async () => (await import('./team.js')).setTeam));
  command('list', 'print the teams with their domains and usage')
    .alias('ls')
    .addOption(outputOption())
    .action(lazyCommand(async () => (await import('./team.js')).listTeams));
  command('remove', "end a team's limits and protection; its namespaces, data and users stay")
    .alias('rm')
    .argument('<team>', 'name of the team')
    .action(lazyCommand(async () => (await import('./team.js')).removeTeam));
}
