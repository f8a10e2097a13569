import { type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer, type Server, type ServerOptions } from 'node:https';
import { type Socket } from 'node:net';
import { type Duplex } from 'node:stream';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import { rejectMalformedRequest, bufferPausedConnections, rememberDeletion, schemaController } from '#streaming';
import { type GatewayConfig } from '../../config';

/** Longer than the idle timeout of Go clients (90 s), so that the client closes first. */
const keepAliveMs = 120_000;
const headersMs = 30_000;
const maximumHeaderBytes = 1 << 20;

export type RequestListener = (request: IncomingMessage, response: ServerResponse) => Promise<void>;
export type UpgradeListener = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

/**
 * Creates a Fastify adapter for Nest whose server passes all requests to `onRequest`. Fastify's routes, hooks and replies are not used:
 * the gateway parses the paths itself, and they would take longer than reading an object.
 */
export function createAdapter(config: GatewayConfig, onRequest: RequestListener): FastifyAdapter {
  const { certificatePem, keyPem, clientCaPem } = config.tls;
  const options: ServerOptions = {
    cert: certificatePem,
    key: keyPem,
    ca: clientCaPem,
    requestCert: true,
    // Requests without a certificate may have a token.
    rejectUnauthorized: false,
    ALPNProtocols: ['http/1.1'],
    maxHeaderSize: maximumHeaderBytes,
    // Watches and uploads may take long; only the headers must arrive in time.
    requestTimeout: 0,
    headersTimeout: headersMs,
    // Same as for the headers, as upstream does.
    handshakeTimeout: headersMs,
    connectionsCheckingInterval: 5_000,
    keepAliveTimeout: keepAliveMs,
    joinDuplicateHeaders: true,
  };
  return new FastifyAdapter({
    serverFactory: () => createServer(options, (request, response) => void onRequest(request, response)),
    forceCloseConnections: false,
    clientErrorHandler: rejectMalformedRequest,
    schemaController,
  } as never);
}

/** Manages the listening socket and its connections. */
export class Listener {
  private readonly sockets = new Set<Socket>();

  constructor(
    private readonly server: Server,
    private readonly onUpgrade: UpgradeListener,
  ) {
    server.on('secureConnection', (socket: Socket) => this.track(socket));
    bufferPausedConnections(server);
    server.on('request', rememberDeletion);
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) =>
      this.onUpgrade(request, socket, head),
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
    const timer = setTimeout(() => {
      for (const socket of this.sockets) socket.destroy();
      this.server.closeAllConnections();
    }, graceMs);
    await Promise.all([closed, ...ended]);
    clearTimeout(timer);
  }

  private track(socket: Socket): void {
    socket.setKeepAlive(true, 30_000);
    socket.setNoDelay(true);
    socket.on('error', () => socket.destroy());
    this.sockets.add(socket);
    socket.on('close', () => this.sockets.delete(socket));
  }
}
