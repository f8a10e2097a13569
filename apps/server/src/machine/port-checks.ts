import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { healthPorts, serverPorts } from '#cluster';
import { errorMessage, UserError } from '#machinery';
import { type ClusterConfig } from '../../../composition';
import { findOverlayPort } from './overlay-checks';

const CONNECT_MS = 3_000;

/** The TCP ports on which servers must reach each other, with their purposes. */
export function clusterPorts(apiPort: number): Map<number, string> {
  return new Map([
    [apiPort, 'the API'],
    [serverPorts.store, 'the store'],
    [serverPorts.storePeers, "the store's replication"],
    [serverPorts.nats, 'NATS'],
    [serverPorts.natsRoutes, 'the routes of NATS'],
    [serverPorts.supervisor, 'the supervisor'],
    [serverPorts.dns, 'DNS'],
    [serverPorts.nodeAgent, 'the node agent'],
    [serverPorts.metricsApi, 'the metrics API'],
    [serverPorts.logsApi, 'the log API'],
    [serverPorts.dashboard, "the dashboard's domain"],
  ]);
}

export function ingressPorts(config: ClusterConfig): number[] {
  const { HTTP_PORT = 80, HTTPS_PORT = 443 } = config.environmentOf('ingress');
  return config.options.ingress ? [Number(HTTP_PORT), Number(HTTPS_PORT)] : [];
}

/** The ports that no Service or pod gets on a server, even while their process is down: `80/TCP`. */
export function reservedPorts(config: ClusterConfig): string[] {
  const tcp = [...clusterPorts(config.options.port).keys(), ...ingressPorts(config)];
  const udp = [serverPorts.dns, findOverlayPort(config) ?? []].flat();
  return [...tcp.map((port) => `${port}/TCP`), ...udp.map((port) => `${port}/UDP`)];
}

/** Listens on all ports that a server needs while `use` runs. Throws a UserError if one is in use. */
export async function withServerPorts<T>(config: ClusterConfig, use: () => Promise<T>): Promise<T> {
  const ports = clusterPorts(config.options.port);
  for (const [name, port] of Object.entries(healthPorts)) ports.set(port, `the health checks of ${name}`);
  for (const port of ingressPorts(config)) ports.set(port, 'the ingress');
  return withPorts(ports, use);
}

/** A VPN of the administrator often has WireGuard's usual port. Throws a UserError if the port is in use. */
export async function checkUdpPort(port: number): Promise<void> {
  const socket = createSocket('udp4');
  try {
    await once(socket.bind(port), 'listening');
  } catch (error) {
    throw new UserError(`port ${port}/udp is not free (${errorMessage(error)}); move what has it: ss -lunp; wg show`);
  } finally {
    socket.close();
  }
}

/** The running ingress would stop for a successor that then cannot listen. Throws a UserError if a new port is in use. */
export async function checkIngressPorts(running: ClusterConfig, wanted: ClusterConfig): Promise<void> {
  const added = ingressPorts(wanted).filter((port) => running.options.ingress && !ingressPorts(running).includes(port));
  await withPorts(new Map(added.map((port) => [port, 'the ingress'])), () => Promise.resolve());
}

async function withPorts<T>(ports: ReadonlyMap<number, string>, use: () => Promise<T>): Promise<T> {
  const listeners: Server[] = [];
  const problems: string[] = [];
  try {
    for (const [port, purpose] of ports) {
      const listener = createServer((socket) => socket.destroy());
      await once(listener.listen(port, '0.0.0.0'), 'listening').catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'EADDRINUSE') throw new UserError(`cannot open the port of ${purpose}: ${error.message}`);
        // Debian's package starts a service of its own.
        const advice = port === serverPorts.nats ? 'systemctl disable --now nats-server' : `ss -ltnp sport = ${port}`;
        problems.push(`port ${port}, for ${purpose}, is in use; stop the program that has it: ${advice}`);
      });
      if (listener.listening) listeners.push(listener);
    }
    if (problems.length > 0) throw new UserError(problems.join('\n'));
    return await use();
  } finally {
    await Promise.all(listeners.map((listener) => once(listener.close(), 'close')));
  }
}

/** Connects to each port. Returns the reasons of the failures, by port. */
export async function unreachablePorts(host: string, ports: readonly number[]): Promise<Record<number, string>> {
  const failures: Record<number, string> = {};
  await Promise.all(
    ports.map(async (port) => {
      const socket = connect({ host, port, timeout: CONNECT_MS });
      socket.once('timeout', () => socket.destroy(new Error(`timed out after ${CONNECT_MS / 1000} s`)));
      await once(socket, 'connect').catch((error: NodeJS.ErrnoException) => {
        failures[port] = error.code ?? errorMessage(error);
      });
      socket.destroy();
    }),
  );
  return failures;
}
