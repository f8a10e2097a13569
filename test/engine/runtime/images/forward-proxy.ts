import { once } from 'node:events';
import { createServer, type IncomingMessage, request as send } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';

/** An HTTP proxy on the loopback address that leads only to the given servers. */
export class ForwardProxy {
  readonly asked: { readonly method?: string; readonly host: string; readonly authorization?: string }[] = [];
  private readonly server = createServer();
  private readonly tunnels = new Set<Socket>();

  private constructor(private readonly routes: Readonly<Record<string, string>>) {
    this.server.on('connect', (request: IncomingMessage, client: Socket) => {
      const target = this.route(request, request.url ?? '');
      if (target === undefined) return void client.end('HTTP/1.1 403 Forbidden\r\n\r\n');
      const upstream = connect(Number(target.port), target.hostname, () => {
        client.write('HTTP/1.1 200 OK\r\n\r\n');
        client.pipe(upstream).pipe(client);
      });
      for (const socket of [client, upstream]) this.tunnels.add(socket.on('error', () => client.destroy()));
    });
    this.server.on('request', (request, response) => {
      const { host, pathname, search } = new URL(request.url ?? '');
      const target = this.route(request, host);
      if (target === undefined) return void response.writeHead(403).end();
      const forwarded = send(new URL(pathname + search, target), { method: request.method, headers: request.headers });
      forwarded.on('response', (reply) => reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)));
      request.pipe(forwarded.on('error', () => response.destroy()));
    });
  }

  /** @param routes `host:port` of each server, by the `host:port` that clients ask for */
  static async start(routes: Readonly<Record<string, string>>): Promise<ForwardProxy> {
    const proxy = new ForwardProxy(routes);
    await once(proxy.server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get host(): string {
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    for (const socket of this.tunnels) socket.destroy();
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }

  private route({ method, headers }: IncomingMessage, host: string): URL | undefined {
    this.asked.push({ method, host, authorization: headers['proxy-authorization'] });
    return host in this.routes ? new URL(`http://${this.routes[host]}`) : undefined;
  }
}
