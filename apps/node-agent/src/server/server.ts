import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import https from 'node:https';
import { type AddressInfo } from 'node:net';
import path from 'node:path';
import { type Duplex } from 'node:stream';
import { type TLSSocket } from 'node:tls';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { WebSocketServer } from 'ws';
import { ignoreCodes } from '#host';
import { bufferPausedConnections, rejectMalformedRequest } from '#streaming';
import { type Logger } from '#telemetry';
import { type NodeAgentConfig, type NodeConfig } from '../config';
import { LocalNode } from '../node/local-node';
import { CONFIG, LOGGER } from '../tokens';
import { HttpFailure } from './http-failure';
import { ContainerLogs } from './logs';
import { certificateUser, NodeAccess } from './node-access';
import { PortForwarder, tunnelProtocol } from './port-forward';
import { RemoteCommands, streamProtocols } from './remote-command';
import { Reports } from './reports';
import { matchRoute } from './routes';
import { serveSystemLogs } from './system-logs';

type ServerConfig = NonNullable<NodeAgentConfig['server']>;

/**
 * For commands with long arguments, which are in the URL. The gateway accepts 1 MiB, as upstream's API server; percent-encoding may make three times as
 * much of it.
 */
const maximumHeaderBytes = 4 * 2 ** 20;
const headersTimeoutMs = 10_000;
/** How many connections clients without a certificate may have, since each may take memory for its headers. */
const maxAnonymousConnections = 100;

/** The node's HTTPS server, if it has one. `NodeAccess` decides who may use it. */
@Injectable()
export class NodeServer implements OnModuleInit, OnModuleDestroy {
  private server: https.Server | undefined;
  private unsubscribeRenewal: (() => void) | undefined;
  private readonly stopping = new AbortController();
  /** Requests for `tunnelProtocol`. */
  private readonly tunnels = new WeakSet<IncomingMessage>();
  private readonly sockets = new WebSocketServer({
    noServer: true,
    maxPayload: 4 * 2 ** 20,
    handleProtocols: (offered) => streamProtocols.find((protocol) => offered.has(protocol)) ?? false,
  });

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly node: LocalNode,
    private readonly access: NodeAccess,
    private readonly reports: Reports,
    private readonly logs: ContainerLogs,
    private readonly commands: RemoteCommands,
    private readonly forwarder: PortForwarder,
  ) {}

  async onModuleInit(): Promise<void> {
    const config = this.config.server;
    if (config === undefined) return;
    const server = this.createServer(config);
    server.on('request', (request, response) => {
      this.serve(request, response).catch((error: unknown) => {
        const { code, message } = HttpFailure.from(error);
        if (code >= 500) this.logger.warn({ err: error, url: request.url }, 'request failed');
        if (response.headersSent) response.destroy();
        else response.writeHead(code, { 'content-type': 'text/plain; charset=utf-8' }).end(`${message}\n`);
      });
    });
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      this.upgrade(request, socket, head).catch((error: unknown) => refuse(socket, HttpFailure.from(error)));
    });
    this.sockets.on('headers', (headers, request) => {
      if (this.tunnels.has(request)) headers.push(`Sec-WebSocket-Protocol: ${tunnelProtocol}`);
    });
    const listen = (port: number) => once(server.listen(port, config.host), 'listening');
    // A kubelet of this machine needs its port, even if it is stopped now. Every kubelet writes this file.
    if (config.preferredPort !== undefined && !existsSync(path.join(this.config.kubeletDirectory, 'cpu_manager_state')))
      await listen(config.preferredPort).catch(ignoreCodes('EADDRINUSE'));
    if (!server.listening) await listen(config.port);
    server.on('error', (error) => this.logger.error({ err: error }, 'the HTTPS server has failed'));
    this.server = server;
    this.node.port = (server.address() as AddressInfo).port;
  }

  async onModuleDestroy(): Promise<void> {
    const { server, sockets } = this;
    this.unsubscribeRenewal?.();
    if (server === undefined) return;
    this.stopping.abort(new Error('the server is stopping'));
    for (const client of sockets.clients) client.terminate();
    sockets.close();
    const closed = new Promise<void>((resolve) => server.close(() => resolve()));
    server.closeAllConnections();
    await closed;
  }

  private createServer(config: ServerConfig): https.Server {
    const contextOf = ({
      certificatePem,
      keyPem,
      clientCaPem = config.clientCaPem,
    }: Pick<ServerConfig, 'certificatePem' | 'keyPem'> & { clientCaPem?: string }) =>
      ({ cert: certificatePem, key: keyPem, ca: clientCaPem, minVersion: 'TLSv1.2' }) as const;
    const server = https.createServer({
      ...(config.loadsCertificateLazily === true ? {} : contextOf(config)),
      requestCert: true,
      rejectUnauthorized: false,
      headersTimeout: headersTimeoutMs,
      handshakeTimeout: headersTimeoutMs,
      ALPNProtocols: ['http/1.1'],
      maxHeaderSize: maximumHeaderBytes,
    });
    bufferPausedConnections(server);
    server.on('clientError', rejectMalformedRequest);
    server.on('secureConnection', limitAnonymous());
    const loadCertificate = (): void => server.setSecureContext(contextOf(config));
    if (config.loadsCertificateLazily === true) server.prependOnceListener('connection', loadCertificate);
    // Open connections keep the old certificate.
    this.unsubscribeRenewal = config.onRenewed?.((pair) => {
      server.off('connection', loadCertificate);
      server.setSecureContext(contextOf(pair));
    });
    return server;
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    await this.access.admit(request);
    const { name, ...route } = matchRoute(request.url ?? '/');
    const plain = { ...route, response, signal: this.stopping.signal };
    if (name === 'logs') return this.logs.serve(plain);
    if (name === 'systemLogs') return serveSystemLogs(this.config.systemLogs, plain);
    if (name === 'exec' || name === 'attach' || name === 'portForward' || name === 'podTunnel')
      throw new HttpFailure(400, 'unable to upgrade: missing upgrade headers in request');
    const { type, body } = await this.reports[name]();
    response.writeHead(200, { 'content-type': type }).end(body);
  }

  private async upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const { logger } = this;
    socket.on('error', (error) => logger.debug({ err: error }, 'stream ended'));
    const gone = new AbortController();
    socket.once('close', () => gone.abort(new Error('the client has disconnected')));
    await this.access.admitStream(request);
    const { name, ...route } = matchRoute(request.url ?? '/');
    if (name === 'podTunnel') return this.forwarder.tunnel(route, socket, head);
    if (name !== 'exec' && name !== 'attach' && name !== 'portForward')
      throw new HttpFailure(404, '404 page not found');
    const start = name === 'portForward' ? this.forwarder.portForward(route) : await this.commands[name](route);
    // The protocol name has a slash, which RFC 6455 does not allow and `ws` rejects. It is therefore negotiated here.
    if (request.headers['sec-websocket-protocol'] === tunnelProtocol) {
      this.tunnels.add(request);
      delete request.headers['sec-websocket-protocol'];
    }
    this.sockets.handleUpgrade(request, socket, head, (webSocket) => {
      webSocket.on('error', (error) => logger.debug({ err: error }, 'stream failed'));
      start(webSocket, gone.signal).catch((error: unknown) => {
        logger.warn({ err: error, url: request.url }, 'stream failed');
        webSocket.terminate();
      });
    });
  }
}

function refuse(socket: Duplex, { code, message }: HttpFailure): void {
  const body = `${message}\n`;
  const lines = [
    `HTTP/1.1 ${code} Failed`,
    'Content-Type: text/plain; charset=utf-8',
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ];
  socket.end(`${lines.join('\r\n')}\r\n\r\n${body}`);
}

/** Closes connections without a certificate if there are too many. */
function limitAnonymous(): (socket: TLSSocket) => void {
  let count = 0;
  return (socket) => {
    if (certificateUser(socket) !== undefined) return;
    if (count >= maxAnonymousConnections) {
      socket.destroy();
      return;
    }
    count++;
    socket.once('close', () => count--);
  };
}
