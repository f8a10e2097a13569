import { readKnownServers } from '#cluster';
import { UserError } from '#machinery';
import { nodeAgent } from '../../../../components';
import { readLocalServer } from '../../machine/local-server';
import { publicAddressOf } from '../../machine/own-address';
import { networkVariables } from '../../machine/processes/process-commands';

/**
 * The flags that give a worker the servers and the network of this server's cluster, for `nestor node join`.
 * @param namedServer the URL for the first flag, unless the worker needs public addresses
 */
export async function workerFlags(dataDir: string, namedServer: string, isBehindNat = false): Promise<string[]> {
  const server = await readLocalServer(dataDir);
  const { OVERLAY } = server.config.environmentOf('node-agent');
  if (isBehindNat && OVERLAY !== 'wireguard')
    throw new UserError('a worker behind NAT needs WireGuard; run nestor server config set overlay=wireguard');
  const defaults: Readonly<Record<string, { readonly default?: string; readonly help: string }>> = nodeAgent.settings;
  const TRUSTED_NETWORKS = server.config.options.trustedNetworks?.join();
  const settings = Object.entries({ ...networkVariables(server), TRUSTED_NETWORKS, ...(OVERLAY && { OVERLAY }) })
    .filter(([name, value]) => value !== defaults[name]?.default)
    .map(([name, value]) => `--set ${name}=${value}`);
  const urls = readKnownServers(server.directory, server.self)
    .flatMap(({ address }) => (isBehindNat ? (publicAddressOf(server.config, address) ?? []) : address))
    .map((address) => `https://${address}:${server.config.options.port}`);
  if (urls.length === 0) throw new UserError('publicAddresses lists no server; run nestor server config set');
  return [
    ...new Set((isBehindNat ? urls : [namedServer, ...urls]).map((url) => `--server ${url}`)),
    ...(isBehindNat ? ['--behind-nat'] : []),
    '--backups',
    `--runtime ${server.self.runtime === 'fake' ? 'fake' : 'auto'}`,
    ...settings,
  ];
}
