import { readKnownServers } from '#cluster';
import { nodeAgent } from '../../../components';
import { readLocalServer } from '../machine/local-server';
import { networkVariables } from '../processes/process-commands';

/**
 * The flags that give a worker the servers and the network of this server's cluster, for `nestor node join`.
 * @param namedServer the URL that the command has already
 */
export async function workerFlags(dataDir: string, namedServer: string): Promise<string[]> {
  const server = await readLocalServer(dataDir);
  const { OVERLAY } = server.config.environmentOf('node-agent');
  const defaults: Readonly<Record<string, { readonly default?: string; readonly help: string }>> = nodeAgent.settings;
  const TRUSTED_NETWORKS = server.config.options.trustedNetworks?.join();
  const settings = Object.entries({ ...networkVariables(server), TRUSTED_NETWORKS, ...(OVERLAY && { OVERLAY }) })
    .filter(([name, value]) => value !== defaults[name]?.default)
    .map(([name, value]) => `--set ${name}=${value}`);
  const urls = readKnownServers(server.directory, server.self).map(
    ({ address }) => `https://${address}:${server.config.options.port}`,
  );
  return [
    ...urls.filter((url) => url !== namedServer).map((url) => `--server ${url}`),
    '--backups',
    `--runtime ${server.self.runtime === 'fake' ? 'fake' : 'auto'}`,
    ...settings,
  ];
}
