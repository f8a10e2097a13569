import { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { type AddressInfo } from 'node:net';
import { type Duplex } from 'node:stream';
import { type TLSSocket } from 'node:tls';
import { rejectMalformedRequest, bufferPausedConnections } from '#streaming';
import { WebSocketServer } from 'ws';
import { type NodeAgentConfig } from '../config';
import { HttpFailure } from './http-failure';
import { serveLogs } from './logs';
import { certificateUser, NodeAccess } from './node-access';
import { matchRoute } from './routes';
import {
  serveCadvisorMetrics,
  serveHealth,
  serveMetrics,
  servePods,
  serveRunningPods,
  serveProbeMetrics,
  serveResourceMetrics,
  serveSummary,
} from './reports';
import { type ServerDependencies } from './server-dependencies';
import { serveAttach, serveExec, streamProtocols } from './remote-command';
import { serveSystemLogs } from './system-logs';
import { servePodTunnel } from './pod-tunnel';
import { servePortForward, tunnelProtocol } from './port-forward';

export interface AgentServer {
  readonly port: number;
  stop(): Promise<void>;
}

type ServerConfig = NonNullable<NodeAgentConfig['server']>;

/**
 * For commands with long arguments, which are in the URL. The gateway accepts 1 MiB, as upstream's API server; percent-encoding may make three times as
 * much of it.
 */
const maximumHeaderBytes = 4 * 2 ** 20;
const headersTimeoutMs = 10_000;
/** How many connections clients without a certificate may have, since each may take memory for its headers. */
const maxAnonymousConnections = 100;

const plain = {
  health: serveHealth,
  pods: servePods,
  runningPods: serveRunningPods,
  logs: serveLogs,
  systemLogs: serveSystemLogs,
  summary: serveSummary,
  resourceMetrics: serveResourceMetrics,
  cadvisorMetrics: serveCadvisorMetrics,
  probeMetrics: serveProbeMetrics,
  metrics: serveMetrics,
} as const;
const streamed = { exec: serveExec, attach: serveAttach, portForward: servePortForward } as const;

/** Starts the node's HTTPS server. `NodeAccess` decides who may use it. */
export async function startServer(config: ServerConfig, dependencies: ServerDependencies): Promise<AgentServer> {
  const { logger, nodeName } = dependencies;
  const { allowedClients } = config;
  const access = new NodeAccess({
    nodeName,
    access: dependencies.access,
    ...(allowedClients === undefined ? {} : { allowedClients }),
  });
  const stopping = new AbortController();
  const contextOf = ({ certificatePem, keyPem }: Pick<ServerConfig, 'certificatePem' | 'keyPem'>) =>
    ({ cert: certificatePem, key: keyPem, ca: config.clientCaPem, minVersion: 'TLSv1.2' }) as const;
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
  const unsubscribeRenewal = config.onRenewed?.((pair) => {
    server.off('connection', loadCertificate);
    server.setSecureContext(contextOf(pair));
  });
  server.on('request', (request, response) => {
    const handle = async (): Promise<void> => {
      await access.admit(request);
      const { name, parameters, query } = matchRoute(request.url ?? '/');
      if (!(name in plain)) throw new HttpFailure(400, 'unable to upgrade: missing upgrade headers in request');
      await plain[name as keyof typeof plain]({ parameters, query, response, dependencies, signal: stopping.signal });
    };
    handle().catch((error: unknown) => {
      const failure = HttpFailure.from(error);
      if (failure.code >= 500) logger.warn({ err: error, url: request.url }, 'request failed');
      if (response.headersSent) response.destroy();
      else
        response.writeHead(failure.code, { 'content-type': 'text/plain; charset=utf-8' }).end(`${failure.message}\n`);
    });
  });

  const sockets = new WebSocketServer({
    noServer: true,
    maxPayload: 4 * 2 ** 20,
    handleProtocols: (offered) => streamProtocols.find((protocol) => offered.has(protocol)) ?? false,
  });
  const tunnels = new WeakSet<IncomingMessage>();
  sockets.on('headers', (headers, request) => {
    if (tunnels.has(request)) headers.push(`Sec-WebSocket-Protocol: ${tunnelProtocol}`);
  });
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    socket.on('error', (error) => logger.debug({ err: error }, 'stream ended'));
    const gone = new AbortController();
    socket.once('close', () => gone.abort(new Error('the client has disconnected')));
    const refuse = (error: unknown): void => {
      const { code, message } = HttpFailure.from(error);
      const body = `${message}\n`;
      const lines = [
        `HTTP/1.1 ${code} Failed`,
        'Content-Type: text/plain; charset=utf-8',
        `Content-Length: ${Buffer.byteLength(body)}`,
        'Connection: close',
      ];
      socket.end(`${lines.join('\r\n')}\r\n\r\n${body}`);
    };
    const open = async (): Promise<void> => {
      await access.admitStream(request);
      const { name, parameters, query } = matchRoute(request.url ?? '/');
      if (name === 'podTunnel') {
        await servePodTunnel({ parameters, query, dependencies }, socket, head);
        return;
      }
      if (!(name in streamed)) throw new HttpFailure(404, '404 page not found');
      const start = streamed[name as keyof typeof streamed]({ parameters, query, dependencies });
      // The protocol name has a slash, which RFC 6455 does not allow and `ws` rejects. It is therefore negotiated here.
      if (request.headers['sec-websocket-protocol'] === tunnelProtocol) {
        tunnels.add(request);
        delete request.headers['sec-websocket-protocol'];
      }
      sockets.handleUpgrade(request, socket, head, (webSocket) => {
        webSocket.on('error', (error) => logger.debug({ err: error }, 'stream failed'));
        start(webSocket, gone.signal).catch((error: unknown) => {
          logger.warn({ err: error, url: request.url }, 'stream failed');
          webSocket.terminate();
        });
      });
    };
    open().catch(refuse);
  });

  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(config.port, config.host, () => {
      server.off('error', reject);
      resolve();
    });
  });
  server.on('error', (error) => logger.error({ err: error }, 'the HTTPS server has failed'));
  const { port } = server.address() as AddressInfo;
  return {
    port,
    async stop() {
      unsubscribeRenewal?.();
      stopping.abort(new Error('the server is stopping'));
      for (const client of sockets.clients) client.terminate();
      sockets.close();
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      server.closeAllConnections();
      await closed;
    },
  };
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
