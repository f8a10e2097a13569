import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type RequestOptions, type Server } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { type Clock, systemClock } from '#machinery';
import { Registry, silentLogger } from '#telemetry';
import { type AnyDataPlane } from '../controller/create-data-plane';
import { DataPlane, type DataPlaneConfig } from '../proxy/data-plane';
import {
  type Backend,
  type Certificate,
  type Endpoint,
  type Limits,
  type Route,
  type RoutingTable,
  type VirtualHost,
} from '../table/routing-table';

export const loopback = '127.0.0.1';
export const limits: Limits = { bodyBytes: 0, connectMs: 5_000, sendMs: 60_000, readMs: 60_000 };

export interface ReceivedResponse {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
}

type CreatePlane = (...options: ConstructorParameters<typeof DataPlane>) => AnyDataPlane;

/** A data plane on loopback, and servers for it. */
export class ProxyLab {
  readonly metrics = new Registry();
  readonly plane: AnyDataPlane;
  readonly servers: Server[] = [];

  constructor(
    config: Partial<DataPlaneConfig> = {},
    clock: Clock = systemClock,
    create: CreatePlane = (...options) => new DataPlane(...options),
  ) {
    const ports = new Map([80, 443].map((port) => [port, 0]));
    this.plane = create(
      { host: loopback, ports, drainMs: 5_000, ...config },
      { clock, logger: silentLogger(), metrics: this.metrics },
    );
  }

  get port(): number {
    return this.plane.portOf(80) ?? 0;
  }

  /** Starts a server. Its default response is the request, as JSON. */
  async backend(handle: Parameters<typeof createServer>[1] = echo): Promise<Endpoint> {
    const server = createServer(handle);
    this.servers.push(server);
    server.listen(0, loopback);
    await once(server, 'listening');
    return { address: loopback, port: (server.address() as AddressInfo).port };
  }

  /** Routes everything on port 80 to a backend, unless told otherwise. */
  async serve(
    endpoints: readonly Endpoint[],
    more: {
      readonly route?: Partial<Route>;
      readonly hosts?: readonly VirtualHost[];
      readonly certificates?: readonly Certificate[];
      readonly protocol?: Backend['protocol'];
    } = {},
  ): Promise<void> {
    const hosts = more.hosts ?? [{ name: '*', routes: [route('/', more.route)] }];
    const table: RoutingTable = {
      listeners: [
        { port: 80, hosts },
        ...(more.certificates === undefined ? [] : [{ port: 443, hosts, certificates: more.certificates }]),
      ],
      backends: { main: { protocol: more.protocol ?? 'http', endpoints } },
    };
    expect([...(await this.plane.apply(table))]).toEqual([]);
  }

  get(path: string, options: RequestOptions & { readonly body?: string | Buffer } = {}): Promise<ReceivedResponse> {
    return ask({ host: loopback, port: this.port, path, agent: false, ...options });
  }

  /** Sends bytes, and resolves to all that comes back until the connection ends. */
  async raw(text: string | Buffer): Promise<string> {
    const socket = this.dial();
    socket.write(text, 'latin1');
    return readAll(socket);
  }

  dial(): Socket {
    return connect({ host: loopback, port: this.port });
  }

  async stop(): Promise<void> {
    await this.plane.stop();
    for (const server of this.servers) {
      server.closeAllConnections();
      if (server.listening) await new Promise((resolve) => server.close(resolve));
    }
  }
}

export function route(path: string, more: Partial<Route> = {}): Route {
  return {
    owner: 'default/web',
    path: { type: 'prefix', value: path },
    limits,
    backends: [{ name: 'main', weight: 1 }],
    ...more,
  };
}

export async function readAll(socket: Socket): Promise<string> {
  let received = '';
  socket.setEncoding('latin1').on('data', (data: string) => (received += data));
  await once(socket, 'close');
  return received;
}

export async function ask({
  body,
  ...options
}: RequestOptions & { readonly body?: string | Buffer }): Promise<ReceivedResponse> {
  const sent = request(options);
  sent.end(body);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  let text = '';
  for await (const chunk of response.setEncoding('utf8')) text += String(chunk);
  return { status: response.statusCode ?? 0, headers: response.headers, body: text };
}

export interface Echo {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
}

const echo: Parameters<typeof createServer>[1] = (received, response) => {
  let body = '';
  received.setEncoding('utf8').on('data', (data: string) => (body += data));
  received.on('end', () => {
    const { method = '', url = '', headers } = received;
    response.end(JSON.stringify({ method, url, headers, body } satisfies Echo));
  });
};

/** For errors that no test expects. */
export function rethrow(error: unknown): never {
  throw error;
}
