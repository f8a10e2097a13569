import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { type TLSSocket } from 'node:tls';
import { ignoreCodes } from '#host';
import { type Clock, pollUntil } from '#machinery';
import { withoutMapping } from '../table/networks';
import { type Certificate, type Listener } from '../table/routing-table';
import { ProxiedConnections } from './edge/proxied-connections';
import { type ClientVerification, type Exchange, type Origin, type Tunnel } from './exchange';
import { HandoverSocket } from './handover-socket';
import { ClientConnection, type ConnectionOwner } from './http1/client-connection';
import { Http2Clients } from './http2/client-session';
import { LocalListener } from './local-listener';
import { type Proxy } from './proxy';
import { type StreamRoute } from './stream-routes';

/** Each client needs two file descriptors. Additional connections wait until others end. */
const maximumClients = 8_192;
/** How long another process may take to release the port. */
const resumeMs = 10_000;
const retryMs = 5;

export interface PortServerOptions {
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  readonly proxy: Proxy;
  readonly proxyProtocolFrom?: readonly string[];
  /** The certificate for clients that send no server name (SNI), or one without a certificate. */
  readonly fallback: Certificate | undefined;
  readonly onError: (error: unknown) => void;
}

/** Accepts connections on a port, for the listeners of all its addresses. */
export class PortServer implements ConnectionOwner {
  acceptsRequests = true;
  private readonly server: Server;
  private readonly connections = new Set<ClientConnection>();
  private readonly sockets = new Set<Socket>();
  private readonly http2: Http2Clients;
  private readonly proxied: ProxiedConnections | undefined;
  /** By address; the one for all other addresses has the key `''`. */
  private listeners: ReadonlyMap<string, LocalListener> = new Map();
  private boundPort = 0;

  constructor(
    listeners: readonly Listener[],
    private readonly options: PortServerOptions,
  ) {
    const { proxy, proxyProtocolFrom } = options;
    this.proxied = proxyProtocolFrom && new ProxiedConnections(proxyProtocolFrom, proxy.deadlines);
    this.http2 = new Http2Clients({ deadlines: proxy.deadlines, handle: (exchange) => this.handle(exchange) });
    this.server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.accept(socket));
    this.server.maxConnections = maximumClients;
    this.apply(listeners);
  }

  get deadlines(): Proxy['deadlines'] {
    return this.options.proxy.deadlines;
  }

  get fallback(): Certificate | undefined {
    return this.options.fallback;
  }

  /** The port that it listens on. */
  get port(): number {
    return this.boundPort;
  }

  /** Rejects if the port is in use. */
  async listen(): Promise<void> {
    await this.bind(this.options.port);
    this.boundPort = (this.server.address() as AddressInfo).port;
  }

  /** The socket that listens, for a child process that accepts connections in place of this one. Undefined if nothing listens. */
  get descriptor(): number | undefined {
    // There is no public way to share a listening socket with a program that is not Node.
    return (this.server as { readonly _handle?: { readonly fd?: number } | null })._handle?.fd;
  }

  /** Accepts no new connections. Those that are open stay. */
  suspend(): void {
    this.server.close();
  }

  /** Accepts connections again, as soon as no other process does. Rejects if that takes too long. */
  async resume(clock: Clock): Promise<void> {
    const tryToBind = () => this.bind(this.boundPort).then(() => true, ignoreCodes('EADDRINUSE'));
    // The last attempt rejects with the system's error.
    if (!(await pollUntil(clock, { timeoutMs: resumeMs, intervalMs: retryMs }, tryToBind)))
      await this.bind(this.boundPort);
  }

  /** Takes requests from a web server that accepts the connections to this port. Call `stop` on the result. */
  async openHandover(path: string): Promise<HandoverSocket> {
    const origin = (): Origin => {
      const { key = '', isTls = false } = this.listeners.get('') ?? {};
      return { clientAddress: '', listener: key, port: this.boundPort, isTls };
    };
    const socket = new HandoverSocket({
      deadlines: this.deadlines,
      origin,
      handle: (one) => this.handle(one),
      onError: this.options.onError,
    });
    await socket.listen(path);
    return socket;
  }

  /** Later connections use these listeners. */
  apply(listeners: readonly Listener[]): void {
    this.listeners = new Map(
      listeners.map((listener) => {
        const { address = '', certificates } = listener;
        const known = this.listeners.get(address);
        if (known?.isTls !== (certificates !== undefined)) return [address, new LocalListener(listener, this)];
        known.apply(listener);
        return [address, known];
      }),
    );
  }

  handle(exchange: Exchange): void {
    this.options.proxy.handle(exchange);
  }

  onError(error: unknown): void {
    this.options.onError(error);
  }

  upgradeToHttp2(socket: Socket, origin: Origin): void {
    this.http2.serve(socket, origin);
  }

  /** Accepts no new connections, and closes idle ones after `grace`. Resolves when the last response has been sent. */
  async drain(grace?: Promise<void>): Promise<void> {
    this.acceptsRequests = false;
    const closed = new Promise<void>((resolve) => this.server.close(() => resolve()));
    await grace;
    for (const connection of this.connections) connection.drain();
    this.http2.drain();
    await closed;
  }

  stop(): void {
    this.http2.stop();
    for (const socket of this.sockets) socket.destroy();
  }

  streamRoute({ key }: LocalListener, serverName?: string): StreamRoute | undefined {
    return this.options.proxy.streamRoute(key, serverName);
  }

  forwardStream(route: StreamRoute, client: Tunnel): void {
    this.options.proxy.forwardStream(route, client);
  }

  onConnection(socket: Socket | TLSSocket, listener: LocalListener, verification?: ClientVerification): void {
    const { remoteAddress } = socket;
    // The client has gone already.
    if (remoteAddress === undefined) return void socket.destroy();
    const { servername: serverName } = socket as Partial<TLSSocket> & { servername?: string | false | null };
    const origin: Origin = {
      clientAddress: withoutMapping(remoteAddress),
      listener: listener.key,
      port: this.boundPort,
      isTls: listener.isTls,
      verification,
      ...this.proxied?.findClient(socket),
      ...(typeof serverName === 'string' ? { serverName: serverName.toLowerCase() } : {}),
    };
    if ((socket as TLSSocket).alpnProtocol === 'h2') return this.http2.serve(socket, origin);
    const connection = new ClientConnection(socket, origin, this);
    this.connections.add(connection);
    socket.once('close', () => this.connections.delete(connection));
  }

  private async bind(port: number): Promise<void> {
    const { server, options } = this;
    server.off('error', options.onError).listen(port, options.host);
    // Rejects with an error.
    await once(server, 'listening');
    // For instance, no file descriptors are left. The server keeps listening.
    server.on('error', options.onError);
  }

  private accept(socket: Socket): void {
    const listener = this.listeners.get(withoutMapping(socket.localAddress ?? '')) ?? this.listeners.get('');
    if (listener === undefined) return void socket.destroy();
    this.sockets.add(socket);
    socket.once('close', () => this.sockets.delete(socket));
    // In an unknown protocol the server may speak first, so nothing can wait for an optional header.
    if (this.proxied === undefined || listener.isForAnyProtocol) listener.accept(socket);
    else this.proxied.accept(socket, () => listener.accept(socket));
  }
}
