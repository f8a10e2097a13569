import { type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { Agent, request as send } from 'node:https';
import { type Duplex, pipeline } from 'node:stream';
import { connect } from 'node:tls';
import { type ApiAccess } from '../api-access';

/** Passes the requests of a proxy on to the API server. Only requests with `adminToken` get the administrator's certificate. */
export class Upstream {
  private readonly agent = new Agent({ keepAlive: true });

  constructor(
    private readonly access: ApiAccess,
    private readonly adminToken: string,
  ) {}

  /**
   * Resolves when the response begins.
   * @param replaced headers that replace the client's
   * @param body the request's body, if the caller has read it
   */
  forward(
    request: IncomingMessage,
    replaced: OutgoingHttpHeaders,
    signal?: AbortSignal,
    body?: Buffer,
  ): Promise<IncomingMessage> {
    const { target, headers } = this.routeOf(request);
    const { method, url: path } = request;
    const options = { ...target, method, path, headers: { ...headers, ...replaced }, agent: this.agent, signal };
    return new Promise((resolve, reject) => {
      const outgoing = send(options, resolve).on('error', reject);
      if (body === undefined) request.pipe(outgoing);
      else outgoing.end(body);
    });
  }

  /** Connects an upgraded connection, as of exec and port-forward, to the API server. */
  tunnel(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const { target, headers } = this.routeOf(request);
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}`);
    const server = connect(target);
    server.write([`${request.method} ${request.url} HTTP/1.1`, ...lines, '', ''].join('\r\n'));
    server.write(head);
    // An error destroys both sockets, which is how the client learns of it.
    pipeline(socket, server, socket, () => undefined);
  }

  close(): void {
    this.agent.destroy();
  }

  private routeOf(request: IncomingMessage): { target: { port: number }; headers: OutgoingHttpHeaders } {
    const { tls, port } = this.access;
    const { authorization, ...others } = request.headers;
    const isAdmin = authorization === `Bearer ${this.adminToken}`;
    const target = { host: '127.0.0.1', port, ...(isAdmin ? tls : { ca: tls.ca }) };
    return { target, headers: isAdmin ? others : request.headers };
  }
}

/** Replacements for a client's headers that ask for the same response as uncompressed JSON. */
export function plainJsonHeaders({ headers: { accept = '' } }: IncomingMessage): OutgoingHttpHeaders {
  const types = accept.split(',').filter((type) => type.includes('json'));
  return { accept: types.join(',') || 'application/json', 'accept-encoding': 'identity' };
}
