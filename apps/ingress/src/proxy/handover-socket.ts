import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { withoutMapping } from '../table/networks';
import { type Deadlines } from './deadlines';
import { type Exchange, type Fields, type Origin, type Request } from './exchange';
import { ClientConnection, type ConnectionOwner } from './http1/client-connection';
import { connectionOptions } from './http1/fields';
import { Http2Clients } from './http2/client-session';

/** Header fields for what a web server in front cannot pass on otherwise: the address of its peer, the name in the TLS handshake, and the client's field `Connection`. */
export const handoverFields = {
  peer: 'nestor-peer',
  serverName: 'nestor-server-name',
  connection: 'nestor-connection',
} as const;

export interface HandoverOptions {
  readonly deadlines: Deadlines;
  /** The port that the client connected to. Its address and server name are in the request. */
  readonly origin: () => Origin;
  readonly handle: (exchange: Exchange) => void;
  readonly onError: (error: unknown) => void;
}

/** Takes requests from a web server in front, over a Unix socket that nobody else can reach. */
export class HandoverSocket implements ConnectionOwner {
  acceptsRequests = true;
  private readonly server: Server;
  private readonly sockets = new Set<Socket>();
  private readonly http2: Http2Clients;

  constructor(private readonly options: HandoverOptions) {
    const { deadlines } = options;
    this.http2 = new Http2Clients({ deadlines, handle: (exchange) => this.handle(exchange) });
    this.server = createServer({ allowHalfOpen: true }, (socket) => {
      this.sockets.add(socket);
      socket.once('close', () => this.sockets.delete(socket));
      new ClientConnection(socket, { ...options.origin(), isTls: false }, this);
    });
  }

  get deadlines(): Deadlines {
    return this.options.deadlines;
  }

  /** @param path in a directory that protects it, since everybody can write to the socket */
  async listen(path: string): Promise<void> {
    await once(this.server.listen({ path, writableAll: true }), 'listening');
  }

  handle(exchange: Exchange): void {
    exchange.request = originalRequest(exchange.request, this.options.origin());
    this.options.handle(exchange);
  }

  onError(error: unknown): void {
    this.options.onError(error);
  }

  upgradeToHttp2(socket: Socket, origin: Origin): void {
    this.http2.serve(socket, origin);
  }

  async stop(): Promise<void> {
    this.http2.stop();
    for (const socket of this.sockets) socket.destroy();
    if (this.server.listening) await new Promise<void>((resolve) => this.server.close(() => resolve()));
  }
}

/** The request as the client sent it to the web server in front. */
export function originalRequest(request: Request, connection: Origin): Request {
  const { peer, serverName, connection: optionsField } = handoverFields;
  const fields: string[] = [];
  let origin = connection;
  let options: readonly string[] = [];
  eachField(request.fields, (name, value) => {
    if (name === peer) origin = { ...origin, clientAddress: withoutMapping(value) };
    else if (name === serverName) origin = { ...origin, serverName: value.toLowerCase() };
    else if (name === optionsField) options = connectionOptions(value);
    else if (name === 'x-original-forwarded-for') fields.push('x-forwarded-for', value);
    else if (name !== 'x-forwarded-for' && name !== 'x-real-ip') fields.push(name, value);
  });
  const kept = fields.filter((_, index) => !options.includes(fields[index - (index % 2)] as string));
  // Clients with HTTP/1.0 may name no host.
  return { ...request, authority: request.authority === '-' ? '' : request.authority, fields: kept, origin };
}

function eachField(fields: Fields, visit: (name: string, value: string) => void): void {
  for (let index = 0; index < fields.length; index += 2) visit(fields[index] as string, fields[index + 1] as string);
}
