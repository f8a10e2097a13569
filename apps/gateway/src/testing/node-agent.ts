import { once } from 'node:events';
import https from 'node:https';
import net, { type AddressInfo } from 'node:net';
import { type Duplex } from 'node:stream';
import { issueCertificate, type KeyPair, nodeRequest } from '#pki';

/** The agent of the node `n1`, with simulated pods. */
export interface NodeAgentFixture {
  readonly port: number;
  /** Paths of the tunnels that the gateway has opened. */
  readonly tunnels: string[];
  stop(): void;
}

/** @param serverAt the port on 127.0.0.1 that stands for a port of a pod; undefined if nothing listens there */
export async function startNodeAgent(
  ca: KeyPair,
  serverAt: (podPort: number) => number | undefined,
): Promise<NodeAgentFixture> {
  const pair = await issueCertificate(ca, nodeRequest('n1', ['127.0.0.1']), Date.now());
  const tls = { cert: pair.certificatePem, key: pair.keyPem, ca: ca.certificatePem, requestCert: true };
  const server = https.createServer(tls, (request, response) => response.end(`agent ${request.url}`));
  const tunnels: string[] = [];
  const open = new Set<Duplex>();
  server.on('upgrade', (request, socket: Duplex) => {
    tunnels.push(request.url ?? '');
    const port = serverAt(Number(/port=(\d+)$/.exec(request.url ?? '')?.[1]));
    if (port === undefined) return socket.end('HTTP/1.1 502 Failed\r\nConnection: close\r\n\r\nconnection refused');
    const target = net.connect(port, '127.0.0.1');
    for (const end of [socket, target]) {
      open.add(end);
      end.on('error', () => undefined).once('close', () => [socket, target].forEach((other) => other.destroy()));
    }
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
    return socket.pipe(target).pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    tunnels,
    stop() {
      for (const end of open) end.destroy();
      server.close();
    },
  };
}
