import { existsSync } from 'node:fs';
import {
  type ClusterAccess,
  createKubeconfigClient,
  KubeconfigError,
  loadKubeconfig,
  type ObjectClient,
} from '#client';
import { dataDirectory, type DataDirectory } from '#cluster';
import { projectNameOf } from '#compose';
import { ApiError, errorMessage, hasReason, UserError } from '#machinery';
import { type ComposeOptions, namespaceOf, projectOptionsOf, withProjectErrors } from './options';
import { ProjectObjects } from './project-objects';

export interface ClusterOptions extends ComposeOptions {
  readonly dataDir: string;
  readonly kubeconfig?: string;
  readonly context?: string;
}

export interface Cluster {
  readonly client: ObjectClient;
  readonly access: ClusterAccess;
  /** Only for the cluster of `nestor up` on this machine. */
  readonly directory?: DataDirectory;
}

/** Calls `use` with the cluster that the options select. Errors of the API become messages for the user. */
export async function withCluster<T>(options: ClusterOptions, use: (cluster: Cluster) => Promise<T>): Promise<T> {
  const { access, directory } = await selectCluster(options).catch((error: unknown) => {
    throw error instanceof KubeconfigError ? new UserError(error.message) : error;
  });
  const client = createKubeconfigClient(access, { userAgent: 'nestor-compose' });
  try {
    return await use({ client, access, directory });
  } catch (error) {
    if (directory !== undefined && hasReason(error, 'ServiceUnavailable'))
      throw new UserError(`the cluster at ${access.server} does not respond; start it: nestor up --detach`);
    if (options.namespace === undefined && hasReason(error, 'Forbidden'))
      throw new UserError(`${errorMessage(error)}; if your role is limited to one namespace, add --namespace`);
    throw error instanceof ApiError ? new UserError(error.message, { cause: error }) : error;
  } finally {
    await client.close();
  }
}

/** For commands that need only the project's name. */
export async function withRunningProject<T>(
  options: ClusterOptions,
  use: (objects: ProjectObjects, cluster: Cluster) => Promise<T>,
): Promise<T> {
  const name = await withProjectErrors(() => projectNameOf(projectOptionsOf(options, () => undefined)));
  return withCluster(options, (cluster) =>
    use(new ProjectObjects(cluster.client, name, namespaceOf(name, options)), cluster),
  );
}

/** The current context of `~/.kube/config` may be production, so it is never used unless the user says so. */
async function selectCluster({ dataDir, kubeconfig, context }: ClusterOptions): Promise<Omit<Cluster, 'client'>> {
  const directory = dataDirectory(dataDir);
  const local = existsSync(directory.kubeconfig)
    ? await loadKubeconfig({ kubeconfig: directory.kubeconfig, isLocal: true })
    : undefined;
  if (kubeconfig === undefined && context === undefined) {
    if (local !== undefined) return { access: local, directory };
    throw new UserError(
      `there is no cluster in ${directory.root}; start one with nestor up --detach, or select one with --kubeconfig or --context`,
    );
  }
  const access = await loadKubeconfig({ kubeconfig, context });
  return access.server === local?.server ? { access, directory } : { access };
}
