import { type AdministratorOptions, serverDirectory } from '#cluster';
import { terminalText, UserError } from '#machinery';
import { type OutputOptions, printJson } from '#terminal';
import { clusterStatus, type ClusterStatus } from '../../../server';
import { findRemoteServers } from '../options/remote-servers';
import { describeCluster } from './cluster-status';

/** `nestor status` for a cluster of servers. Fails if anything in the cluster is wrong. */
export async function printClusterStatus(options: OutputOptions & AdministratorOptions): Promise<void> {
  const servers = await findRemoteServers(options);
  const status = servers
    ? (await servers.list<{ status: ClusterStatus }>('servers')).status
    : await clusterStatus(serverDirectory(options.dataDir));
  if (options.output === 'json') printJson(status);
  else console.log(describeCluster(status));
  if (!status.healthy)
    throw new UserError(`the cluster is not healthy:\n  ${status.problems.map(terminalText).join('\n  ')}`);
}
