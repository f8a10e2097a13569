import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { clustersFolder, defaultName, directoryOfName, isClusterName, namedDirectories } from '#cluster';

/**
 * Adds `--name` to each command that has the `--data-dir` of a cluster. Actions and hooks get the directory of the name as `dataDir`.
 * Call it after all commands are added.
 */
export function addNameOption(root: Command): void {
  const named = new Set(commandsOf(root).filter(selectsCluster));
  for (const command of named) {
    if (command.registeredArguments.length === 0)
      command.configureOutput({
        outputError: (text, write) =>
          write(text.includes('too many arguments') ? `${text}--name selects a cluster.\n` : text),
      });
    command.addOption(
      new Option('--name <name>', `name of the cluster (default: ${defaultName})`)
        .env('NESTOR_CLUSTER_NAME')
        .argParser(clusterName),
    );
  }
  root.hook('preAction', async (_, command) => {
    const { name } = command.opts<{ name?: string }>();
    if (!named.has(command)) return;
    if (name === undefined)
      return command.getOptionValueSource('dataDir') === 'default' && !command.getOptionValue('context')
        ? noteNamedClusters(command)
        : undefined;
    if (command.getOptionValueSource('dataDir') !== 'cli') command.setOptionValue('dataDir', directoryOfName(name));
    else if (command.getOptionValueSource('name') === 'cli')
      command.error('error: --name and --data-dir both select a cluster; give only one of them');
  });
}

/** Without `--name`, a user who has only named clusters has probably forgotten it. */
async function noteNamedClusters(command: Command): Promise<void> {
  if (
    ['up', 'list', 'restore', 'why'].includes(command.name()) ||
    existsSync(join(directoryOfName(defaultName), 'cluster.json'))
  )
    return;
  if (!existsSync(join(directoryOfName(defaultName), clustersFolder))) return;
  const [, ...named] = await namedDirectories();
  const names = named.filter((path) => existsSync(join(path, 'cluster.json'))).map((path) => basename(path));
  if (names.length > 0) console.error(`Note: there is no default cluster. --name selects one of: ${names.join(', ')}`);
}

/** The command and all below it, parents first. */
export function commandsOf(command: Command): Command[] {
  return [command, ...command.commands.flatMap(commandsOf)];
}

/** A `--data-dir` without a default is the directory of a node agent or a store member. */
export function selectsCluster({ options }: Command): boolean {
  return options.some(({ long, defaultValue }) => long === '--data-dir' && defaultValue !== undefined);
}

function clusterName(text: string): string {
  if (isClusterName(text)) return text;
  throw new InvalidArgumentError(
    'A name has up to 32 lower-case letters, digits and hyphens, and starts and ends with a letter or digit.',
  );
}
