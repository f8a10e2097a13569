import { type Socket } from 'node:net';
import { networkMatcher } from '../../table/networks';
import { type Deadlines } from '../deadlines';
import { type ProxiedClient, readProxyHeader } from './proxy-header';

/** As long as for the head of a request, because load balancers open connections in advance. */
const patienceMs = 60_000;

/**
 * Takes the header of the PROXY protocol off the connections from trusted networks to one port. The header is optional, because the
 * cluster's own machines often share a network with the load balancer.
 */
export class ProxiedConnections {
  private readonly isTrusted: (address: string) => boolean;
  private readonly clients = new Map<string, ProxiedClient>();

  constructor(
    networks: readonly string[],
    private readonly deadlines: Deadlines,
  ) {
    this.isTrusted = networkMatcher(networks);
  }

  /** Calls `serve` when the socket's next byte is the client's first. An invalid header ends the connection instead. */
  accept(socket: Socket, serve: () => void): void {
    if (!this.isTrusted(socket.remoteAddress ?? '')) return serve();
    const key = connectionKey(socket);
    const expire = (): void => void socket.destroy();
    const waiting = { deadline: this.deadlines.after(patienceMs), expire };
    let received: Buffer = Buffer.alloc(0);
    let client: ProxiedClient | undefined;
    const onData = (data: Buffer): void => {
      received = Buffer.concat([received, data]);
      const header = readProxyHeader(received);
      if (header === 'incomplete') return;
      if (header === 'invalid') return expire();
      ({ client } = header);
      if (client === undefined) this.clients.delete(key);
      else this.clients.set(key, client);
      this.deadlines.delete(waiting);
      socket.off('data', onData).off('end', expire).pause().unshift(received.subarray(header.length));
      received = Buffer.alloc(0);
      serve();
      socket.resume();
    };
    this.deadlines.add(waiting);
    socket.on('data', onData).on('end', expire).on('error', expire);
    socket.once('close', () => {
      this.deadlines.delete(waiting);
      // A new connection may already have the same ports.
      if (this.clients.get(key) === client) this.clients.delete(key);
    });
  }

  /** @param socket an accepted socket, or the TLS socket on top of it */
  findClient(socket: Socket): ProxiedClient | undefined {
    return this.clients.get(connectionKey(socket));
  }
}

function connectionKey({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
