import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { healthPorts, type ServerAddress, serverPorts } from '#cluster';
import { readPrivateFile, writeFileAtomically } from '#host';
import { type LocalServer } from '../../machine/local-server';
import { ensureDeploymentPki } from './deployment-pki';

/**
 * Creates or renews this server's certificates from the keys in `authority`, and writes `nats.conf` and the kubeconfig.
 * @param servers all servers, with this one
 * @returns the names of the new certificates
 */
export async function ensureServerKeys(
  { directory, self, plan, config }: LocalServer,
  servers: readonly ServerAddress[],
): Promise<readonly string[]> {
  const { port, tlsSan = [], virtualAddress = [], publicAddresses = [] } = config.options;
  const publicIps = publicAddresses.map((pair) => pair.replace(/.*=/, ''));
  const recovery = self.recoveries?.at(-1);
  const issued = await ensureDeploymentPki({
    directory: directory.serverPki,
    gatewayHosts: [self.name, self.address, virtualAddress, tlsSan, publicIps].flat(),
    storeHosts: [self.address],
    natsHosts: [self.address],
    nodes: [self.name],
    server: `https://${self.address}:${port}`,
    serviceAddress: plan.apiService,
    clusterDomain: plan.clusterDomain,
    natsMount: join(directory.serverPki, 'nats'),
    natsPort: serverPorts.nats,
    natsMesh: {
      // The events of servers that a recovery has left out must not reach the caches of this cluster.
      name: recovery && `nestor-${recovery.id}`,
      port: serverPorts.natsRoutes,
      hosts: servers.map(({ address }) => address).filter((address) => address !== self.address),
      hasLocalGateways: true,
    },
    natsMonitor: `127.0.0.1:${healthPorts.nats}`,
  });
  const kubeconfig = await readFile(join(directory.serverPki, 'admin', 'kubeconfig'), 'utf8');
  if ((await readPrivateFile(directory.kubeconfig)) !== kubeconfig)
    await writeFileAtomically(directory.kubeconfig, kubeconfig);
  return issued;
}
