import { existsSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { basename } from 'node:path';
import { type Command } from 'commander';
import { type ContextSummary, KubeconfigError, kubeconfigPaths, readContext } from '#client';
import {
  dataDirectory,
  type DataDirectory,
  defaultServerRoot,
  directoryOfName,
  isServerDirectory,
  machineServerRoot,
  namedDirectories,
  ownNamespace,
  serverDirectory,
} from '#cluster';
import { terminalText, UserError } from '#machinery';
import { commandPath, hasOption, selectsCluster } from './cluster-options';

interface Flags {
  readonly dataDir?: string;
  readonly name?: string;
  readonly context?: string;
  readonly kubeconfig?: string;
  readonly endpoints?: unknown;
}

const selectingFlags = ['dataDir', 'name', 'context', 'kubeconfig'];
const actsOnServer = /^(server .*|upgrade)$/;
/** Commands that must stay away from a server's directory. */
const changesDirectory = /^(up|down|stop|start|snapshot \w+|node (join|reset)|store (trio|snapshot restore))$/;
/** Commands that create or delete a cluster. A second `nestor down --purge` must not delete the next one. */
const needsName = /^(up|config|down|snapshot restore|node \w+|store trio)$/;
/** These take a context of the kubeconfig in the data directory. */
const combinesContext = /^(why|timeline|bus \w+|compose [\w-]+)$/;
/** These commands use kubectl's current context by default, instead of the cluster in the data directory. */
const followsKubectl = /^(why|timeline|bus \w+)$/;
const worksFromLaptop = /^(image|status|spread|server backup|volume|team|user)\b/;

/**
 * Sets the option `dataDir` of a command, and `isRemote` for the context of a cluster on another machine. Every command gets its cluster
 * here, by the rule in docs/reference/choosing-a-cluster.md.
 */
export async function selectCluster(command: Command): Promise<void> {
  if (!hasOption(command, '--data-dir')) return;
  const path = commandPath(command);
  if (selectsCluster(command)) {
    const isSelected = await selectByFlags(command, path);
    if (!isSelected) await selectWithoutFlags(command, path);
  } else if (actsOnServer.test(path) && command.getOptionValue('dataDir') === undefined) {
    command.setOptionValue('dataDir', process.env['NESTOR_HOME'] || (machineServerRoot() ?? defaultServerRoot));
    const { context, kubeconfig } = command.opts<Flags>();
    if (hasOption(command, '--context') && (context ?? kubeconfig ?? machineServerRoot()) === undefined)
      await noteOtherContext(command);
  }
  const { dataDir } = command.opts<Flags>();
  if (dataDir !== undefined && changesDirectory.test(path) && isServerDirectory(dataDir))
    throw new UserError(
      `${dataDir} belongs to a server, so nestor ${path} cannot use it. systemctl starts and stops nestor-server, and nestor server leave removes it`,
    );
}

/** @returns whether a flag selects the cluster */
async function selectByFlags(command: Command, path: string): Promise<boolean> {
  const { name, context, kubeconfig } = command.opts<Flags>();
  const isGiven = (option: string): boolean => command.getOptionValueSource(option) === 'cli';
  const fromEnvironment = process.env['NESTOR_KUBECONFIG'];
  if (fromEnvironment && hasOption(command, '--kubeconfig') && !selectingFlags.some(isGiven))
    command.setOptionValue('kubeconfig', fromEnvironment);
  if (isGiven('dataDir') && isGiven('name'))
    command.error('error: --name and --data-dir both select a cluster; give only one of them');
  const isDirectoryGiven = isGiven('dataDir') || isGiven('name');
  if (name !== undefined && !isGiven('dataDir')) command.setOptionValue('dataDir', directoryOfName(name));
  if (isGiven('name') && kubeconfig !== undefined)
    throw new UserError('--name and --kubeconfig both select a cluster; give only one of them');
  if (context === undefined || kubeconfig !== undefined) return isDirectoryGiven;
  if (isDirectoryGiven && !combinesContext.test(path))
    command.error('error: --context, --name and --data-dir each select a cluster; give only one of them');
  if (isDirectoryGiven || followsKubectl.test(path)) return isDirectoryGiven;

  const directory = await findDirectoryOfContext(context);
  if (directory !== undefined) command.setOptionValue('dataDir', directory.root);
  if (hasOption(command, '--kubeconfig')) command.setOptionValue('isRemote', directory === undefined);
  else if (directory !== undefined) command.setOptionValue('context', undefined);
  else {
    const alternative = hasOption(command, '--ssh') ? 'give --ssh user@host instead of --context' : 'see nestor list';
    throw new UserError(
      `the context ${context} is not for a cluster on this machine; run this command on one of its machines, or ${alternative}`,
    );
  }
  return true;
}

async function selectWithoutFlags(command: Command, path: string): Promise<void> {
  const { dataDir = '', name, kubeconfig, endpoints } = command.opts<Flags>();
  // With these flags the directory only supplies files, such as the certificates for the store.
  const hasAddress = kubeconfig !== undefined || endpoints !== undefined;
  if (name === undefined && !existsSync(dataDirectory(dataDir).clusterFile)) {
    const isServerAllowed = !process.env['NESTOR_HOME'] && !changesDirectory.test(path);
    const server = isServerAllowed ? machineServerRoot() : undefined;
    const found = server ?? (hasAddress ? undefined : await findNamedCluster(dataDirectory(dataDir), path));
    if (found !== undefined) command.setOptionValue('dataDir', found);
    else if (isServerAllowed && path === 'pki rotate-ca') command.setOptionValue('dataDir', defaultServerRoot);
    if (isServerAllowed && !hasAddress && !followsKubectl.test(path) && found === server) await noteNeedOfRoot(server);
  }
  // `up` prints which cluster it has started, and `why` and `timeline` follow kubectl.
  if (!hasAddress && path !== 'up' && !followsKubectl.test(path)) await noteOtherContext(command);
}

/** Without a default cluster: the named cluster that kubectl uses, or else the only one. Otherwise says which there are. */
async function findNamedCluster(home: DataDirectory, path: string): Promise<string | undefined> {
  // Images and a trio of store members can be in the default directory without a cluster.
  if (path.startsWith('image ') && existsSync(home.images)) return undefined;
  if (path.startsWith('store ') && existsSync(home.trio)) return undefined;
  if (path === 'up') return undefined;
  const named = (await namedDirectories()).map(dataDirectory).filter(({ clusterFile }) => existsSync(clusterFile));
  if (named.length === 0) return undefined;
  if (!needsName.test(path)) {
    const current = await readCurrentContext(undefined);
    const candidates = named.length === 1 || current === undefined ? named : await withContext(named, current);
    if (candidates.length === 1) return candidates[0]?.root;
  }
  const names = named.map(({ root }) => basename(root)).join(', ');
  if (!followsKubectl.test(path)) console.error(`Note: there is no default cluster. --name selects one of: ${names}`);
  return undefined;
}

/** Other users cannot even see that a server's files exist, so commands would advise them to start a cluster. */
async function noteNeedOfRoot(root = defaultServerRoot): Promise<void> {
  const { code } =
    (await access(serverDirectory(root).serverFile).catch((error: NodeJS.ErrnoException) => error)) ?? {};
  if (code === 'EACCES') console.error(`Note: for the server in ${root}, run the command with sudo.`);
}

/** Says which cluster a command uses, if kubectl uses another. */
async function noteOtherContext(command: Command): Promise<void> {
  if (ownNamespace() !== undefined || !kubeconfigPaths(process.env).some(existsSync)) return;
  const directory = dataDirectory(command.getOptionValue('dataDir') as string);
  const [own, current] = await Promise.all([directory.kubeconfig, undefined].map(readCurrentContext));
  if (current === undefined || own?.server === current.server) return;
  const context = terminalText(current.name);
  if (own !== undefined) {
    const other = `${context} at ${terminalText(current.server ?? '')}`;
    console.error(`Note: using the cluster in ${directory.root}. kubectl's current context is ${other}.`);
  } else if (worksFromLaptop.test(commandPath(command)) && hasOption(command, '--kubeconfig')) {
    console.error(`Note: this acts on this machine only. For kubectl's cluster, add --context ${context}.`);
  }
}

async function findDirectoryOfContext(context: string): Promise<DataDirectory | undefined> {
  const wanted = await readContext({ context }).catch((error: unknown) => {
    throw error instanceof KubeconfigError ? new UserError(error.message) : error;
  });
  const { findClusters } = await import('../cluster/list.js');
  const roots = new Set([...(await findClusters()).map(({ root }) => root), machineServerRoot() ?? []].flat());
  const found = await withContext([...roots].map(dataDirectory), wanted);
  if (found.length <= 1) return found[0];
  const paths = found.map(({ root }) => root).join(' and ');
  throw new UserError(`the context ${context} fits the clusters in ${paths}; select one with --name or --data-dir`);
}

/** The address alone is not enough: stopped clusters and tunnels to other machines can have the same one. */
async function withContext(directories: readonly DataDirectory[], wanted: ContextSummary): Promise<DataDirectory[]> {
  const contexts = await Promise.all(directories.map(({ kubeconfig }) => readCurrentContext(kubeconfig)));
  return directories.filter((_, index) => {
    const own = contexts[index];
    return own !== undefined && own.server === wanted.server && own.caData === wanted.caData;
  });
}

/** Undefined for a missing or broken file, which the command reports if it needs that file. */
function readCurrentContext(kubeconfig: string | undefined): Promise<ContextSummary | undefined> {
  return readContext({ kubeconfig }).catch((error: unknown) => {
    if (error instanceof KubeconfigError) return undefined;
    throw error;
  });
}
