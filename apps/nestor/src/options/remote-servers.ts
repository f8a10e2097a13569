import { type AdministratorOptions, readCredentials } from '#cluster';
import { ServersClient } from '#servers-api/client';

/** Undefined if the flags select this machine's server, on which commands work also while the API is down. */
export async function findRemoteServers(options: AdministratorOptions): Promise<ServersClient | undefined> {
  const isRemote = options.isRemote ?? (options.context ?? options.kubeconfig) !== undefined;
  return isRemote ? new ServersClient(await readCredentials(options), options) : undefined;
}
