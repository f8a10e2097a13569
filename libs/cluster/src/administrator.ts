import { existsSync, statSync } from 'node:fs';
import {
  type ClosableObjectClient,
  type ClusterAccess,
  createKubeconfigClient,
  KubeconfigError,
  loadKubeconfig,
} from '#client';
import { hasReason, UserError } from '#machinery';
import { commandFor } from './data-directory/cluster-names';
import { dataDirectory, type DataDirectory } from './data-directory/data-directory';
import { checkNotStopped } from './data-directory/stop-outcome';

/** Selects the cluster: the one that `kubeconfig` and `context` name as for kubectl, or by default the one in the data directory. */
export interface AdministratorOptions {
  readonly dataDir: string;
  readonly kubeconfig?: string;
  readonly context?: string;
  /** Set if `context` is not for the cluster in `dataDir`. */
  readonly isRemote?: boolean;
  /** Requests keep the administrator's rights, and have this user's name in the history and the audit log. */
  readonly onBehalfOf?: string;
  /** How many calls run at the same time. Default: 1. */
  readonly connections?: number;
}

/** Whether the files in `dataDir` belong to the selected cluster. */
export function isLocalCluster({ kubeconfig, isRemote }: AdministratorOptions): boolean {
  return kubeconfig === undefined && !isRemote;
}

/** `directory` tells why a cluster on this machine does not respond. */
type Access = ClusterAccess & { readonly directory?: DataDirectory; readonly connections?: number };

/** The server and the credentials of the selected cluster. */
export async function readCredentials(options: AdministratorOptions): Promise<Access> {
  const {
    dataDir,
    context,
    kubeconfig = context === undefined ? dataDirectory(dataDir).kubeconfig : undefined,
  } = options;
  if (kubeconfig !== undefined && statSync(kubeconfig, { throwIfNoEntry: false }) === undefined)
    throw new UserError(
      `there is no kubeconfig at ${kubeconfig}; start a cluster, or select one with --context, --name or --kubeconfig`,
    );
  const isLocal = isLocalCluster(options);
  const access = await loadKubeconfig({ kubeconfig, context, isLocal }).catch((error: unknown) => {
    throw error instanceof KubeconfigError ? new UserError(error.message, { cause: error }) : error;
  });
  return isLocal ? { ...access, directory: dataDirectory(dataDir) } : access;
}

/** As `checkNotStopped`, if the credentials, which may be from any kubeconfig, are for the cluster in this directory. */
export async function checkNotOfStopped(directory: DataDirectory, { server, ca }: ClusterAccess): Promise<void> {
  if (!existsSync(directory.stoppedFile) || !existsSync(directory.kubeconfig)) return;
  const own = await readCredentials({ dataDir: directory.root });
  if (own.server === server && own.ca === ca) await checkNotStopped(directory);
}

/** Calls `use` with an API client that has administrator rights, and closes the client afterwards. */
export async function asAdministrator<T>(
  options: AdministratorOptions,
  use: (client: ClosableObjectClient) => Promise<T>,
): Promise<T> {
  const access = await readCredentials(options);
  const { connections } = options;
  if (options.onBehalfOf === undefined) return withCluster({ ...access, connections }, use);
  const user = options.onBehalfOf.replace(/[^ -~]+/g, encodeURIComponent);
  const impersonation = { 'impersonate-user': user, 'impersonate-group': 'system:masters' };
  return withCluster({ ...access, connections, impersonation }, use);
}

/** Calls `use` with an API client for the cluster, and closes the client afterwards. */
export async function withCluster<T>(
  access: Access,
  use: (client: ClosableObjectClient) => Promise<T>,
  onWarning?: (text: string) => void,
): Promise<T> {
  const client = createKubeconfigClient(access, {
    userAgent: 'nestor/v1.36.2',
    connections: access.connections ?? 1,
    isShortLived: true,
    onWarning,
  });
  try {
    return await use(client);
  } catch (error) {
    if (!hasReason(error, 'ServiceUnavailable')) throw error;
    const { directory } = access;
    if (directory !== undefined) await checkNotStopped(directory, error);
    const through = access.proxyUrl === undefined ? '' : ` through the proxy ${new URL(access.proxyUrl).host}`;
    const advice = directory === undefined ? '' : `; see ${commandFor(directory, 'status')}`;
    throw new UserError(`the cluster at ${access.server} does not respond${through}${advice}`, { cause: error });
  } finally {
    await client.close();
  }
}
