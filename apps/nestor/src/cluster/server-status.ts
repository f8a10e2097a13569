import { serverDirectory } from '#cluster';
import { terminalText, UserError } from '#machinery';
import { type OutputOptions, printJson } from '#terminal';
import { clusterStatus } from '../../../server';
import { describeCluster } from './cluster-status';

/** `nestor status` on a server. Fails if anything in the cluster is wrong. */
export async function printClusterStatus(options: OutputOptions & { readonly dataDir: string }): Promise<void> {
  const status = await clusterStatus(serverDirectory(options.dataDir));
  if (options.output === 'json') printJson(status);
  else console.log(describeCluster(status));
  if (!status.healthy)
    throw new UserError(`the cluster is not healthy:\n  ${status.problems.map(terminalText).join('\n  ')}`);
}
