import { once } from 'node:events';
import { type ClientRequest, type IncomingMessage, request as httpRequest, type ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import { type AddressInfo } from 'node:net';
import { type Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ApiError, errorMessage, tooManyRequests } from '#machinery';
import { type KeyPair } from '#pki';
import { type DashboardConfig } from '../config';
import { headOf } from '../proxy/headers';
import { headersForBrowser, headersForPod } from './forwarded-headers';

/** Opens a connection to the pod for one request. Rejects with `ApiError` if its sender may not use the port. */
type Connect = (request: IncomingMessage) => Promise<Duplex>;

const MAX_CONNECTIONS = 64;
const HANDSHAKE_MS = 30_000;
const plainText = { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' };

/** An HTTPS server that passes requests and WebSockets on to a port of a pod. */
export class ForwardingServer {
  private readonly server: Server;
  private readonly sockets = new Set<Duplex>();
  private published: { readonly port: number; close(): void } | undefined;
  private openRequests = 0;

  constructor(
    { certificatePem, keyPem }: KeyPair,
    private readonly connect: Connect,
  ) {
    this.server = createServer({ cert: certificatePem, key: keyPem, handshakeTimeout: HANDSHAKE_MS });
    this.server.maxConnections = MAX_CONNECTIONS;
    this.server.on('connection', (socket: Duplex) => {
      this.sockets.add(socket);
      socket.once('close', () => this.sockets.delete(socket));
    });
    this.server.on('request', (request, response) => {
      this.forward(request, response).catch((error: unknown) => {
        if (response.headersSent) response.destroy();
        else response.writeHead(statusOf(error), plainText).end(errorMessage(error));
      });
    });
    this.server.on('upgrade', (request, socket, head) => {
      socket.on('error', () => socket.destroy());
      this.upgrade(request, socket, head).catch((error: unknown) => {
        socket.end(headOf({ statusCode: statusOf(error) }, plainText) + errorMessage(error));
      });
    });
  }

  get isInUse(): boolean {
    return this.openRequests > 0;
  }

  /** @returns the free port at which the browser reaches it */
  async listen(host: string, publishPort?: DashboardConfig['publishPort']): Promise<number> {
    await once(this.server.listen(0, host), 'listening');
    const { port } = this.server.address() as AddressInfo;
    this.published = await publishPort?.(port);
    return this.published?.port ?? port;
  }

  /** Ends all connections at once. */
  close(): void {
    this.published?.close();
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private async forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const sent = await this.requestToPod(request, response, {});
    request.pipe(sent);
    const [received] = (await once(sent, 'response')) as [IncomingMessage];
    response.writeHead(received.statusCode ?? 502, headersForBrowser(received.headers, request.headers.host ?? ''));
    response.flushHeaders();
    await pipeline(received, response);
  }

  private async upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const upgrade = { connection: 'Upgrade', upgrade: request.headers.upgrade ?? '' };
    const sent = await this.requestToPod(request, socket, upgrade);
    const headersOf = ({ headers }: IncomingMessage) => headersForBrowser(headers, request.headers.host ?? '');
    await new Promise<void>((resolve, reject) => {
      sent.once('upgrade', (received, pod, podHead) => {
        socket.write(headOf(received, { ...headersOf(received), ...upgrade }));
        socket.write(podHead);
        pod.write(head);
        pod.on('error', () => socket.destroy());
        pod.pipe(socket).pipe(pod);
        resolve();
      });
      sent.once('response', (received) => {
        socket.write(headOf(received, headersOf(received)));
        received.on('error', () => socket.destroy()).pipe(socket);
        resolve();
      });
      sent.once('error', reject).end();
    });
  }

  /** The connection to the pod lasts until `client` closes. */
  private async requestToPod(
    request: IncomingMessage,
    client: ServerResponse | Duplex,
    headers: Readonly<Record<string, string>>,
  ): Promise<ClientRequest> {
    // A client can send many requests on one connection without waiting.
    if (this.openRequests >= MAX_CONNECTIONS) throw tooManyRequests(`${MAX_CONNECTIONS} requests are open`, 1);
    const ending = new AbortController();
    const end = (): void => ending.abort();
    this.openRequests++;
    ending.signal.addEventListener('abort', () => {
      this.openRequests--;
      request.socket.off('close', end);
    });
    client.once('close', end);
    request.socket.once('close', end);

    const connection = await this.connect(request);
    if (ending.signal.aborted) connection.destroy();
    ending.signal.throwIfAborted();
    ending.signal.addEventListener('abort', () => connection.destroy());
    const sent = httpRequest({
      createConnection: () => connection,
      method: request.method,
      path: request.url,
      headers: { ...headersForPod(request.headers), ...headers },
    });
    // An error after the start of the response also fails the response's stream, which reports it.
    return sent.on('error', () => connection.destroy());
  }
}

function statusOf(error: unknown): number {
  return error instanceof ApiError ? error.code : 502;
}
