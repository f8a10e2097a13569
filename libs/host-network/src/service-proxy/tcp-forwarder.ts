import { once } from 'node:events';
import net from 'node:net';
import { type Backend } from '#network';
import { type Logger } from '#telemetry';
import { type ForwarderTarget } from './forwarder-target';

/** Limit for concurrent client connections per port. Additional ones are closed. */
const MAX_CONNECTIONS = 1024;
/** Endpoints are on this host or its network, and accept within milliseconds. */
const CONNECT_TIMEOUT_MS = 1000;
/** Closes connections that both ends have abandoned. */
const IDLE_TIMEOUT_MS = 3_600_000;

/**
 * Accepts TCP connections on one address and forwards them to an endpoint. If an endpoint is not reachable, the next one is tried. Established connections
 * survive the removal of their endpoint and `close`; `destroy` closes them.
 */
export class TcpForwarder {
  private readonly server: net.Server;
  private readonly sockets = new Set<net.Socket>();

  private constructor(
    private readonly target: ForwarderTarget,
    private readonly logger: Logger,
  ) {
    this.server = net.createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (client) =>
      this.accept(client),
    );
    this.server.maxConnections = MAX_CONNECTIONS;
  }

  /** Resolves when it listens; rejects if the port is in use. */
  static async listen(address: string, port: number, target: ForwarderTarget, logger: Logger): Promise<TcpForwarder> {
    const forwarder = new TcpForwarder(target, logger);
    const { server } = forwarder;
    await once(server.listen({ host: address, port, exclusive: true, ipv6Only: true }), 'listening');
    server.on('error', (error) =>
      logger.warn({ err: error, port }, 'a listener of the userspace forwarder has failed'),
    );
    return forwarder;
  }

  /** Number of open sockets, both to clients and to endpoints. */
  get connections(): number {
    return this.sockets.size;
  }

  /** Stops listening. Established connections stay open. */
  close(): void {
    if (this.server.listening) this.server.close();
  }

  destroy(): void {
    this.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private accept(client: net.Socket): void {
    this.track(client);
    const order = this.target.order(client.remoteAddress ?? '');
    const tryNext = (): void => {
      const backend = order.shift();
      if (client.destroyed) return;
      if (backend === undefined) client.resetAndDestroy();
      else this.connect(client, backend, tryNext);
    };
    tryNext();
  }

  private connect(client: net.Socket, backend: Backend, tryNext: () => void): void {
    const upstream = net.connect({ host: backend.ip, port: backend.port, allowHalfOpen: true, noDelay: true });
    this.track(upstream);
    const giveUp = (): void => {
      upstream.destroy();
      tryNext();
    };
    const abandon = (): void => void upstream.destroy();
    client.once('close', abandon);
    upstream.setTimeout(CONNECT_TIMEOUT_MS, giveUp);
    upstream.once('error', giveUp);
    upstream.once('connect', () => {
      upstream.off('error', giveUp);
      upstream.off('timeout', giveUp);
      client.off('close', abandon);
      this.target.used(client.remoteAddress ?? '', backend);
      join(client, upstream);
    });
  }

  private track(socket: net.Socket): void {
    this.sockets.add(socket);
    socket.once('close', () => this.sockets.delete(socket));
    // Handled by `join`, or by trying the next endpoint.
    socket.on('error', (error) => this.logger.trace({ err: error }, 'a forwarded connection has failed'));
  }
}

/** Forwards data and half-closes in both directions. A reset on one side resets the other. */
function join(one: net.Socket, other: net.Socket): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.setTimeout(IDLE_TIMEOUT_MS, () => from.destroy());
    from.once('close', (hadError) => {
      if (hadError) to.resetAndDestroy();
      else if (!from.readableEnded) to.destroy();
    });
    from.pipe(to);
  }
}
