import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { type Logger, type RunningComponent } from '#telemetry';

export const forwarderUrl = new URL('https://127.0.0.1:6444');
const connectMs = 2_000;

/**
 * Forwards the kubelet's connections to the gateways, because a kubeconfig names only one server. Each connection goes to the next
 * gateway, so a kubelet that gives up on a hung one gets another. TLS is not terminated.
 */
export async function startApiForwarder(gateways: () => readonly string[], logger: Logger): Promise<RunningComponent> {
  const clients = new Set<Socket>();
  let turn = 0;

  async function connectToGateway(client: Socket): Promise<Socket> {
    const urls = gateways();
    const first = turn++ % urls.length;
    for (const url of [...urls.slice(first), ...urls.slice(0, first)]) {
      if (client.destroyed) break;
      const { hostname, port } = new URL(url);
      const socket = connect({ host: hostname.replace(/^\[|]$/g, ''), port: Number(port || 443), noDelay: true });
      try {
        await once(socket, 'connect', { signal: AbortSignal.timeout(connectMs) });
        return socket;
      } catch (error) {
        socket.destroy();
        logger.warn({ err: error, url }, 'cannot connect the kubelet to a gateway');
      }
    }
    throw new Error('no gateway accepts connections');
  }

  const server = createServer({ noDelay: true }, (client) => {
    clients.add(client);
    client.once('close', () => clients.delete(client));
    client.on('error', (error) => logger.debug({ err: error }, 'a connection of the kubelet has failed'));
    connectToGateway(client)
      .then((gateway) => pipeline(client, gateway, client).finally(() => gateway.destroy()))
      .catch((error: Error) => client.destroy(error));
  });
  server.maxConnections = 256;
  await once(server.listen(Number(forwarderUrl.port), forwarderUrl.hostname), 'listening');
  return {
    name: 'API forwarder',
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const client of clients) client.destroy();
      }),
  };
}
