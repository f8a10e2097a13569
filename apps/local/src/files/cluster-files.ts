import { existsSync } from 'node:fs';
import {
  type DataDirectory,
  followSubcommand,
  hasNamespace,
  type Invocation,
  isUnprivileged,
  runSubcommand,
  type SubcommandStreams,
} from '#cluster';
import { UserError } from '#machinery';

export interface ClusterFilesOptions extends SubcommandStreams {
  /** The runtime that the cluster will have. It decides where the files belong if the directory has no cluster yet. */
  readonly runtime?: 'docker' | 'native' | 'fake';
}

/** As `runSubcommand`, where the store, keys and volumes of the cluster are: in its container, its user namespace, or on the host. */
export async function runOnClusterFiles(
  directory: DataDirectory,
  argv: readonly string[],
  options: ClusterFilesOptions = {},
): Promise<void> {
  if (await isInContainer(directory, options.runtime)) {
    const { runOnVolume } = await import('../container/on-volume.js');
    return runOnVolume(directory, { argv, removesPods: argv.includes('swap') }, (streams, result) =>
      followSubcommand({ stdin: streams, stdout: streams, result }, argv, options),
    );
  }
  const isRootless = hasNamespace(directory) || (isUnprivileged() && options.runtime === 'native');
  return runSubcommand(directory, argv, options, isRootless ? (command) => inNamespace(directory, command) : undefined);
}

/** A directory without a cluster gets a container if `nestor up` would use one. */
async function isInContainer(directory: DataDirectory, runtime: ClusterFilesOptions['runtime']): Promise<boolean> {
  if (existsSync(directory.containerFile)) {
    if (runtime !== 'native') return true;
    throw new UserError(
      'the snapshot has the native runtime, and this cluster runs in a container; restore it with another --name',
    );
  }
  if (runtime !== 'docker' || existsSync(directory.pendingRestoreFile)) return false;
  const { placeInContainer } = await import('../container/start-in-container.js');
  return placeInContainer(directory);
}

async function inNamespace(directory: DataDirectory, command: Invocation['command']): Promise<Invocation> {
  const { commandInNamespace, namespaceUserError } = await import('../rootless/user-namespace.js');
  const { NamespaceError } = await import('#runtime');
  return commandInNamespace(directory, command).catch((error: unknown) => {
    throw error instanceof NamespaceError ? namespaceUserError(error) : error;
  });
}
