import { existsSync } from 'node:fs';
import { type Command } from 'commander';
import { type ContextSummary, KubeconfigError, kubeconfigPaths, readContext } from '#client';
import {
  type AdministratorOptions,
  dataDirectory,
  type DataDirectory,
  machineServerRoot,
  ownNamespace,
} from '#cluster';
import { UserError } from '#machinery';
import { terminalText } from '#terminal';
import { commandsOf, selectsCluster } from './name-option';

const hasOption = ({ options }: Command, flag: string): boolean => options.some(({ long }) => long === flag);
const hasChosenDirectory = (command: Command): boolean =>
  ['dataDir', 'name'].some((option) => command.getOptionValueSource(option) === 'cli');

/**
 * Adds `--context` to each command that takes `--name`. The context of a cluster on this machine selects its data directory. Commands that
 * take `--kubeconfig` also work with other contexts, and use the context's credentials.
 */
export function addContextOption(root: Command): void {
  // `why` and `compose` have the flag already, and allow it together with a data directory.
  const added = new Set(commandsOf(root).filter((one) => selectsCluster(one) && !hasOption(one, '--context')));
  for (const command of added) command.option('--context <name>', 'select the cluster by a context of the kubeconfig');
  root.hook('preAction', async (_, command) => {
    const { context, kubeconfig } = command.opts<AdministratorOptions>();
    if (context === undefined || kubeconfig !== undefined || command.name() === 'why') return;
    if (hasChosenDirectory(command)) {
      if (!added.has(command)) return;
      command.error('error: --context, --name and --data-dir each select a cluster; give only one of them');
    }
    const directory = await findDirectory(context);
    if (directory !== undefined) command.setOptionValue('dataDir', directory.root);
    if (hasOption(command, '--kubeconfig')) command.setOptionValue('isRemote', directory === undefined);
    else if (directory !== undefined) command.setOptionValue('context', undefined);
    else throw new UserError(`the context ${context} is not for a cluster on this machine; nestor list prints those`);
  });
}

/** Says which cluster a command uses, if no flag has chosen it and kubectl uses another. Call it after all hooks that set `dataDir`. */
export function addClusterNote(root: Command): void {
  root.hook('preAction', async (_, command) => {
    const { dataDir, kubeconfig } = command.opts<AdministratorOptions>();
    // `up` names its cluster, and `why` follows kubectl.
    if (!selectsCluster(command) || (command.parent === root && ['up', 'why'].includes(command.name()))) return;
    if (hasChosenDirectory(command) || kubeconfig !== undefined || 'context' in command.opts()) return;
    if (ownNamespace() !== undefined || !kubeconfigPaths(process.env).some(existsSync)) return;
    const directory = dataDirectory(dataDir);
    const [own, current] = await Promise.all([directory.kubeconfig, undefined].map(readCurrentContext));
    const couldUpload = command.parent?.name() === 'image' && hasOption(command, '--kubeconfig');
    if (own === undefined && current !== undefined && couldUpload)
      console.error(
        terminalText(`Note: this acts on this machine only. For kubectl's cluster, add --context ${current.name}.`),
      );
    if (own === undefined || current === undefined || own.server === current.server) return;
    const other = terminalText(`${current.name} at ${current.server}`);
    console.error(`Note: using the cluster in ${directory.root}. kubectl's current context is ${other}.`);
  });
}

/** The address alone is not enough: stopped clusters and tunnels to other machines can have the same one. */
async function findDirectory(context: string): Promise<DataDirectory | undefined> {
  const wanted = await readContext({ context }).catch((error: unknown) => {
    throw error instanceof KubeconfigError ? new UserError(error.message) : error;
  });
  const { findClusters } = await import('../cluster/list.js');
  const roots = new Set([...(await findClusters()).map(({ root }) => root), machineServerRoot() ?? []].flat());
  const found: DataDirectory[] = [];
  for (const directory of [...roots].map(dataDirectory)) {
    const own = await readCurrentContext(directory.kubeconfig);
    if (own !== undefined && own.server === wanted.server && own.caData === wanted.caData) found.push(directory);
  }
  if (found.length <= 1) return found[0];
  const paths = found.map(({ root }) => root).join(' and ');
  throw new UserError(`the context ${context} fits the clusters in ${paths}; select one with --name or --data-dir`);
}

/** Undefined for a missing or broken file, which the command reports if it needs that file. */
function readCurrentContext(kubeconfig: string | undefined): Promise<ContextSummary | undefined> {
  return readContext({ kubeconfig }).catch((error: unknown) => {
    if (error instanceof KubeconfigError) return undefined;
    throw error;
  });
}
