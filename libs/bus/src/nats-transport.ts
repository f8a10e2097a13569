import { createConnection, type Socket } from 'node:net';
import { type ConnectionOptions, type NatsConnection } from 'nats';
import { Servers } from 'nats/lib/nats-base-client/servers';
import { NatsConnectionImpl, setTransportFactory } from 'nats/lib/src/nats-base-client';
import { NodeTransport } from 'nats/lib/src/node_transport';

export { headers } from 'nats';
export { authenticator } from './nats-authenticator';

/** A broker that has sent nothing by then is skipped. The handshake has more time, since it needs this process, which may be busy. */
const GREETING_MS = 3_000;

/**
 * The transport of the NATS client, with two corrections for networks that drop packets.
 *
 * The client does not close a connection attempt that has timed out. It completes when the network is back, and then feeds the parser
 * of the current connection. And before the client gives up a silent connection, it waits until it has sent what is buffered.
 */
class AbortableTransport extends NodeTransport {
  private dialled: Socket | undefined;

  override dial({ hostname, port }: { hostname: string; port: number }): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const socket = createConnection({ host: hostname, port, noDelay: true });
      this.dialled = socket;
      const check = (): void => {
        if (socket.bytesRead === 0)
          socket.destroy(new Error(`${hostname}:${port} sent nothing within ${GREETING_MS} ms`));
      };
      // Timers run before the event loop reads what has arrived meanwhile.
      setTimeout(() => setImmediate(check), GREETING_MS).unref();
      socket.on('error', reject).once('connect', () => resolve(socket));
    });
  }

  override close(error?: Error): Promise<void> {
    if (!this.connected) this.dialled?.destroy(error ?? new Error('the connection to NATS was given up'));
    return super.close(error);
  }

  override disconnect(): void {
    if (!this.connected || this.done || this.socket.writableLength === 0) super.disconnect();
    else this.socket.destroy();
  }
}

// The client spaces its attempts to connect by the wall clock. After a step back of that clock, it would wait for as long as the step. It has no
// hook that covers the first connection.
// oxlint-disable-next-line typescript/unbound-method -- it is called with `this` below
const { selectServer } = Servers.prototype;
Servers.prototype.selectServer = function (this: Servers): ReturnType<typeof selectServer> {
  const server = selectServer.call(this);
  if (server !== undefined) server.lastConnect = Math.min(server.lastConnect, Date.now());
  return server;
};

/** Sets the servers that the client tries, in this order, after it has lost its connection. The client has no public method for that. */
export function replaceServers(connection: NatsConnection, urls: readonly string[]): void {
  const { servers } = (connection as NatsConnectionImpl).protocol;
  servers.clear();
  for (const url of urls) servers.addServer(url);
}

/** Treats all pings as answered, and sends the next one after `ms`. The client has no public method for that. */
export function postponePing(connection: NatsConnection, ms: number): void {
  const { heartbeats } = (connection as NatsConnectionImpl).protocol;
  const { timer, interval } = heartbeats;
  // The NATS client has stopped pinging because it is disconnected. Do not restart its timer.
  if (timer === undefined) return;
  heartbeats.interval = ms;
  heartbeats.start();
  heartbeats.interval = interval;
}

/** `connect` of the NATS client, with that transport. */
export function connect(options: ConnectionOptions): Promise<NatsConnection> {
  // Without a `dnsResolveFn`, `dial` looks the name up, within its time limit. The client's own lookup has none, and delays the next broker.
  setTransportFactory({ factory: () => new AbortableTransport() });
  return NatsConnectionImpl.connect(options);
}
