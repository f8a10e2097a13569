import dgram from 'node:dgram';
import { isIP } from 'node:net';
import { type Clock, type Timer } from '#machinery';
import { type Backend } from '#network';
import { type Logger } from '#telemetry';
import { type ForwarderTarget } from './forwarder-target';

/** Limit for clients per port. Beyond it, the client that was idle longest loses its session. */
const MAX_SESSIONS = 512;
/** Between conntrack's timeouts for UDP: 30 s without a response and 120 s with responses. */
const IDLE_MS = 60_000;

/** Limit for datagrams buffered while the socket of a new session connects (one turn of the event loop). Additional ones are dropped. */
const MAX_WAITING = 32;

interface Session {
  readonly socket: dgram.Socket;
  readonly endpoint: Backend;
  /** Datagrams that arrived before the socket was connected; undefined once it is. */
  waiting: Buffer[] | undefined;
  lastUsed: number;
}

/** Forwards datagrams to endpoints and returns their responses. A client keeps its endpoint until its session is idle for a minute or the endpoint is removed. */
export class UdpForwarder {
  private readonly server: dgram.Socket;
  /** By client, least recently used first. */
  private readonly sessions = new Map<string, Session>();
  private sweep: Timer | undefined;

  private constructor(
    address: string,
    private readonly target: ForwarderTarget,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {
    this.server = dgram.createSocket({ type: isIP(address) === 6 ? 'udp6' : 'udp4', ipv6Only: isIP(address) === 6 });
    this.server.on('message', (message, { address: from, port }) => this.forward(message, from, port));
  }

  /** Resolves when it listens; rejects if the port is in use. */
  static async listen(
    address: string,
    port: number,
    target: ForwarderTarget,
    clock: Clock,
    logger: Logger,
  ): Promise<UdpForwarder> {
    const forwarder = new UdpForwarder(address, target, clock, logger);
    await new Promise<void>((resolve, reject) => {
      forwarder.server.once('error', (error) => {
        forwarder.server.close();
        reject(error);
      });
      forwarder.server.bind({ address, port, exclusive: true }, () => {
        forwarder.server.removeAllListeners('error');
        forwarder.server.on('error', (error) =>
          logger.warn({ err: error, port }, 'a listener of the userspace forwarder has failed'),
        );
        resolve();
      });
    });
    return forwarder;
  }

  /** Ends the sessions with other endpoints than these. The next datagram of a client starts a new session. */
  keepOnly(endpoints: readonly Backend[]): void {
    for (const [client, { endpoint }] of [...this.sessions]) {
      if (!endpoints.some(({ ip, port }) => ip === endpoint.ip && port === endpoint.port)) this.forget(client);
    }
  }

  close(): void {
    this.sweep?.cancel();
    this.sweep = undefined;
    for (const client of [...this.sessions.keys()]) this.forget(client);
    this.server.close();
  }

  /** The same as `close`: UDP has no connections that could stay open. */
  destroy(): void {
    this.close();
  }

  private forward(message: Buffer, address: string, port: number): void {
    const client = `${address} ${port}`;
    const session = this.sessions.get(client) ?? this.open(client, address, port);
    if (session === undefined) return;
    session.lastUsed = this.clock.monotonic();
    this.sessions.delete(client);
    this.sessions.set(client, session);
    if (session.waiting === undefined) this.send(session, message);
    else if (session.waiting.length < MAX_WAITING) session.waiting.push(message);
  }

  /** Datagrams that cannot be sent are dropped. */
  private send({ socket }: Session, message: Buffer): void {
    socket.send(message, (error) => {
      if (error !== null) this.logger.trace({ err: error }, 'a datagram cannot be forwarded');
    });
  }

  private open(client: string, address: string, port: number): Session | undefined {
    const [backend] = this.target.order(address);
    if (backend === undefined) return undefined;
    const [oldest] = this.sessions.keys();
    if (this.sessions.size >= MAX_SESSIONS && oldest !== undefined) this.forget(oldest);
    const socket = dgram.createSocket('udp4');
    socket.on('message', (response) => this.server.send(response, port, address));
    // The endpoint refuses. The next datagram may go to another one.
    socket.on('error', () => this.forget(client));
    const session: Session = { socket, endpoint: backend, waiting: [], lastUsed: 0 };
    this.sessions.set(client, session);
    socket.connect(backend.port, backend.ip, (error?: Error) => {
      // The session may have ended meanwhile. Without a route, it ends here and the next datagram may go to another endpoint.
      if (this.sessions.get(client) !== session) return;
      if (error != null) return this.forget(client);
      for (const message of session.waiting ?? []) this.send(session, message);
      session.waiting = undefined;
    });
    this.target.used(address, backend);
    this.sweep ??= this.clock.setTimer(IDLE_MS, () => this.forgetIdle());
    return session;
  }

  private forgetIdle(): void {
    const limit = this.clock.monotonic() - IDLE_MS;
    for (const [client, { lastUsed }] of [...this.sessions]) if (lastUsed <= limit) this.forget(client);
    this.sweep = this.sessions.size === 0 ? undefined : this.clock.setTimer(IDLE_MS, () => this.forgetIdle());
  }

  private forget(client: string): void {
    const session = this.sessions.get(client);
    if (session === undefined) return;
    this.sessions.delete(client);
    session.socket.close();
  }
}
