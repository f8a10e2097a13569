import { existsSync } from 'node:fs';
import { type ClusterAccess, createKubeconfigClient, KubeconfigError, loadKubeconfig } from '#client';
import {
  ask,
  checkNotStopped,
  commandFor,
  dataDirectory,
  type DataDirectory,
  hasNamespace,
  isServerDirectory,
  namespaceOf as userNamespaceOf,
} from '#cluster';
import { type Cluster, type LocalCluster } from '#compose/engine';
import { ApiError, errorMessage, hasReason, UserError } from '#machinery';
import { ChildExit, terminalReporter } from '#terminal';
import { adviseOnRole, completeAdvice } from './advice';
import { LocalCopyHost } from './copy-host';
import { type ClusterOptions, notePrinter } from './options';

/** Calls `use` with the cluster that the options select. Errors of the API become messages for the user. */
export async function withCluster<T>(options: ClusterOptions, use: (cluster: Cluster) => Promise<T>): Promise<T> {
  const { access, directory } = await selectCluster(options);
  const note = notePrinter();
  const onWarning = (text: string): void => note(undefined, text);
  // On this machine, another TLS handshake takes longer than waiting for a free connection.
  const connections = directory && 2;
  const client = createKubeconfigClient(access, {
    userAgent: 'nestor-compose',
    onWarning,
    connections,
    isShortLived: true,
  });
  try {
    return await use({ client, access, local: directory && localCluster(directory) });
  } catch (error) {
    if (directory !== undefined && hasReason(error, 'ServiceUnavailable', 'Timeout')) {
      await checkNotStopped(directory);
      throw new UserError(`the cluster at ${access.server} does not respond; see ${commandFor(directory, 'status')}`);
    }
    if (hasReason(error, 'Unauthorized'))
      throw new UserError('the cluster does not accept your credentials: they have expired, or your user was removed');
    if (hasReason(error, 'Forbidden') && /cannot \w+ resource/.test(errorMessage(error)))
      throw new UserError(adviseOnRole(errorMessage(error), options, access.namespace));
    if (error instanceof UserError) error.message = completeAdvice(error.message, options);
    throw error instanceof ApiError ? new UserError(error.message, { cause: error }) : error;
  } finally {
    await client.close();
  }
}

/** The selected cluster, if it is on this machine. It need not run, or exist yet. */
export async function findLocalCluster(options: ClusterOptions): Promise<LocalCluster | undefined> {
  const isDefault = (options.kubeconfig ?? options.context) === undefined;
  const directory = isDefault ? dataDirectory(options.dataDir) : (await selectCluster(options)).directory;
  return directory && localCluster(directory);
}

function localCluster(directory: DataDirectory): LocalCluster {
  const isServer = isServerDirectory(directory.root);
  const openImages = async () =>
    (await import('../../local/images.js')).ClusterImages.open(directory, terminalReporter);
  return {
    isServer,
    copies: isServer ? undefined : new LocalCopyHost(directory),
    openImages,
    async pullImage(image) {
      try {
        if (hasNamespace(directory)) {
          const { runCommandInNamespace } = await import('../../local/index.js');
          await runCommandInNamespace(directory, ['image', 'pull', '--data-dir', directory.root, '--', image]);
        } else await (await openImages()).pull([image]);
        return true;
      } catch (error) {
        if (error instanceof UserError) console.error(`${image}: ${error.message}`);
        else if (!(error instanceof ChildExit)) throw error;
        return false;
      }
    },
    async readListenAddress() {
      if (![directory.containerFile, userNamespaceOf(directory)].some(existsSync)) return undefined;
      // Asking the cluster saves loading the settings of all components.
      const report = existsSync(directory.containerFile) ? undefined : await ask(directory.socket, 'report');
      if (report?.settings !== undefined) return report.settings['listenAddress'] ?? '127.0.0.1';
      const { loopback, resolveConfig } = await import('../../composition/index.js');
      return (await resolveConfig(directory, {}, {})).config.options.listenAddress ?? loopback;
    },
  };
}

/** The current context of `~/.kube/config` may be production, so it is never used unless the user says so. */
async function selectCluster({
  dataDir,
  kubeconfig,
  context,
}: ClusterOptions): Promise<{ access: ClusterAccess; directory?: DataDirectory }> {
  const directory = dataDirectory(dataDir);
  const local = existsSync(directory.kubeconfig)
    ? await loadAccess({ kubeconfig: directory.kubeconfig, isLocal: true })
    : undefined;
  if (kubeconfig === undefined && context === undefined) {
    if (local !== undefined) return { access: local, directory };
    throw new UserError(
      `there is no cluster in ${directory.root}; start one with ${commandFor(directory, 'up --detach')}, or select one with --kubeconfig or --context`,
    );
  }
  const access = await loadAccess({ kubeconfig, context });
  return access.server === local?.server ? { access, directory } : { access };
}

function loadAccess(options: Parameters<typeof loadKubeconfig>[0]): Promise<ClusterAccess> {
  return loadKubeconfig(options).catch((error: unknown) => {
    throw error instanceof KubeconfigError ? new UserError(error.message) : error;
  });
}
