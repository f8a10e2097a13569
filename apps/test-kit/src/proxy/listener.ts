import { once } from 'node:events';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import { type AddressInfo, type Socket } from 'node:net';
import { encodeJson, errorMessage, serviceUnavailable, type Status } from '#machinery';
import { type RenewedKeyPair } from '#pki';
import { type Upstream } from './upstream';

type Handler = (request: IncomingMessage, response: ServerResponse, closed: AbortSignal) => Promise<void>;

/** An HTTPS port in front of the API server. Upgraded connections bypass the handler. */
export class Listener {
  private readonly server: Server;
  private readonly sockets = new Set<Socket>();

  constructor(
    { certificatePem: cert, keyPem: key }: RenewedKeyPair,
    private readonly upstream: Upstream,
    serve: Handler,
  ) {
    this.server = createServer({ cert, key }, (request, response) => {
      const closing = new AbortController();
      response.on('close', () => closing.abort());
      serve(request, response, closing.signal).catch((error: unknown) => {
        if (response.headersSent) response.destroy();
        else respond(response, serviceUnavailable(`the proxy cannot reach the API: ${errorMessage(error)}`).status);
      });
    });
    this.server.on('upgrade', (request, socket, head) => upstream.tunnel(request, socket, head));
    this.server.on('connection', (socket: Socket) => {
      this.sockets.add(socket.on('close', () => this.sockets.delete(socket)));
    });
  }

  /** Resolves with the URL. */
  async listen(): Promise<string> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return `https://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.server.close(resolve));
    for (const socket of this.sockets) socket.destroy();
    this.upstream.close();
    await closed;
  }
}

export function respond(response: ServerResponse, status: Status): void {
  response.writeHead(status.code, { 'content-type': 'application/json' }).end(encodeJson(status));
}
