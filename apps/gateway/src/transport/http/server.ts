import { type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer, type Server, type ServerOptions } from 'node:https';
import { type Socket } from 'node:net';
import { type Duplex } from 'node:stream';
import { type TLSSocket } from 'node:tls';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import { natsAlpnProtocol } from '#bus';
import { type Clock } from '#machinery';
import { rejectMalformedRequest, bufferPausedConnections, rememberDeletion, schemaController } from '#streaming';
import { type GatewayConfig } from '../../config';
import { type Exchange } from './exchange';
import { Http1Exchange } from './http1-exchange';
import { Http2Sessions } from './http2-sessions';
import { headersMs, idleMs } from './server-limits';

const maximumHeaderBytes = 1 << 20;

/**
 * Creates a Fastify adapter for Nest whose server gets its handlers from a `Listener`. Fastify's routes, hooks and replies are not used:
 * the gateway parses the paths itself, and they would take longer than reading an object.
 */
export function createAdapter(config: GatewayConfig): FastifyAdapter {
  const { certificatePem, keyPem, clientCaPem } = config.tls;
  const options: ServerOptions = {
    cert: certificatePem,
    key: keyPem,
    ca: clientCaPem,
    requestCert: true,
    // Requests without a certificate may have a token.
    rejectUnauthorized: false,
    ALPNProtocols: ['h2', 'http/1.1', natsAlpnProtocol],
    maxHeaderSize: maximumHeaderBytes,
    // Watches and uploads may take long; only the headers must arrive in time.
    requestTimeout: 0,
    headersTimeout: headersMs,
    // Same as for the headers, as upstream does.
    handshakeTimeout: headersMs,
    connectionsCheckingInterval: 5_000,
    keepAliveTimeout: idleMs,
    joinDuplicateHeaders: true,
  };
  return new FastifyAdapter({
    serverFactory: () => createServer(options),
    forceCloseConnections: false,
    clientErrorHandler: rejectMalformedRequest,
    schemaController,
  } as never);
}

export interface Handlers {
  request(exchange: Exchange): void;
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
  /** A client has asked for the NATS protocol. */
  subscriber(socket: Duplex): void;
  /** An HTTP/2 connection is about to get GOAWAY. */
  readonly tooManyCancellations: (socket: Socket) => void;
}

/** Manages the listening socket and its connections. Clients choose HTTP/2, HTTP/1.1 or NATS by ALPN. */
export class Listener {
  /** Number of requests so far. */
  requests = 0;
  private readonly sockets = new Set<Socket>();
  private readonly http2: Http2Sessions;

  constructor(
    private readonly server: Server,
    clock: Clock,
    private readonly handlers: Handlers,
  ) {
    this.http2 = new Http2Sessions(clock, (exchange) => this.handle(exchange), handlers.tooManyCancellations);
    this.divideByProtocol();
    bufferPausedConnections(server);
    server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      rememberDeletion(request, response);
      this.handle(new Http1Exchange(request, response));
    });
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) =>
      handlers.upgrade(request, socket, head),
    );
    // Clients without TLS, or that disconnect during the handshake, are ignored.
    server.on('tlsClientError', (_error: Error, socket: Socket) => socket.destroy());
  }

  /** New connections get another certificate; open ones go on. */
  renew({ certificatePem, keyPem, clientCaPem }: GatewayConfig['tls']): void {
    this.server.setSecureContext({ cert: certificatePem, key: keyPem, ca: clientCaPem });
  }

  get size(): number {
    return this.sockets.size;
  }

  /** The connections that have been open for the longest time. */
  oldest(count: number): Socket[] {
    return [...this.sockets].slice(0, Math.max(0, count));
  }

  /** Stops accepting connections, and closes the remaining ones after `graceMs`. */
  async close(graceMs: number): Promise<void> {
    // The server does not wait for connections that it got from a shared port.
    const ended = [...this.sockets].map((socket) => new Promise((resolve) => socket.once('close', resolve)));
    const closed = new Promise<void>((resolve) => this.server.close(() => resolve()));
    this.server.closeIdleConnections();
    this.http2.retire();
    const timer = setTimeout(() => {
      for (const socket of this.sockets) socket.destroy();
      this.server.closeAllConnections();
    }, graceMs);
    await Promise.all([closed, ...ended]);
    clearTimeout(timer);
  }

  private handle(exchange: Exchange): void {
    this.requests++;
    this.handlers.request(exchange);
  }

  /** Node's HTTP/2 server can serve HTTP/1.1 too, but not with the options of `createAdapter`. */
  private divideByProtocol(): void {
    const { server } = this;
    const [serveHttp1] = server.listeners('secureConnection') as [(this: Server, socket: TLSSocket) => void];
    server.off('secureConnection', serveHttp1).on('secureConnection', (socket: TLSSocket) => {
      if (socket.alpnProtocol === 'h2') this.http2.serve(socket);
      else if (socket.alpnProtocol === natsAlpnProtocol) this.handlers.subscriber(socket);
      else serveHttp1.call(server, socket);
      this.track(socket);
    });
  }

  private track(socket: Socket): void {
    socket.setKeepAlive(true, 30_000);
    socket.setNoDelay(true);
    socket.on('error', () => socket.destroy());
    this.sockets.add(socket);
    socket.on('close', () => this.sockets.delete(socket));
  }
}
