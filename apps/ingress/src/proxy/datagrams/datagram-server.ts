import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import { type Endpoint } from '../../table/routing-table';
import { type Deadlines, type Expiring } from '../deadlines';
import { endpointKey } from '../upstream';

/** Default limit of clients. Each needs a socket of its own towards its endpoint. */
const maximumClients = 1_024;
/** At the limit, a new client replaces one that has been silent for this long. DNS resolvers appear as a new client with each query. */
const spareMs = 1_000;

export interface DatagramOptions {
  /** Address to listen on. */
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  readonly deadlines: Deadlines;
  /** Chooses the endpoint for a new client. Undefined: its datagrams are dropped. */
  readonly choose: () => Endpoint | undefined;
  /** How long a client and its backend may be silent before the client is forgotten. */
  readonly idleMs: () => number;
  /** Datagrams of additional clients are dropped. Default: 1,024. */
  readonly maximumClients?: number;
  readonly onError: (error: Error) => void;
}

/** Forwards the datagrams of each client to one endpoint, and the datagrams of the endpoint back to the client. */
export class DatagramServer {
  private readonly socket: Socket;
  private readonly clients = new Map<string, Client>();

  constructor(private readonly options: DatagramOptions) {
    this.socket = createSocket(isIPv6(options.host) ? 'udp6' : 'udp4');
    this.socket.on('message', (data, from) => {
      try {
        this.receive(data, from);
      } catch (error) {
        options.onError(error as Error);
      }
    });
  }

  /** Rejects if the port is in use. */
  async listen(): Promise<void> {
    const { host, port, onError } = this.options;
    this.socket.bind(port, host);
    // Rejects with an error.
    await once(this.socket, 'listening');
    this.socket.on('error', onError);
  }

  /** Forgets clients whose endpoints are not used any more. Their next datagrams go to another one. */
  retain(isUsed: (key: string) => boolean): void {
    for (const client of this.clients.values()) if (!isUsed(client.endpoint)) client.expire();
  }

  async stop(): Promise<void> {
    for (const client of this.clients.values()) client.expire();
    const closed = once(this.socket, 'close');
    this.socket.close();
    await closed;
  }

  /** Forwards a datagram of a client. */
  receive(data: Buffer, from: Pick<RemoteInfo, 'address' | 'port'>): void {
    const key = `${from.address} ${from.port}`;
    const client = this.clients.get(key) ?? this.connect(key, from);
    client?.send(data);
  }

  private connect(key: string, { address, port }: Pick<RemoteInfo, 'address' | 'port'>): Client | undefined {
    const endpoint = this.hasRoom() ? this.options.choose() : undefined;
    if (endpoint === undefined) return undefined;
    const client = new Client(endpoint, {
      deadlines: this.options.deadlines,
      idleMs: this.options.idleMs(),
      // Port 0 stands for a client that expects no response (RFC 768). Sending to it would throw an error.
      respond: (data) => (port === 0 ? undefined : this.socket.send(data, port, address)),
      onClosed: () => this.clients.delete(key),
    });
    this.clients.set(key, client);
    return client;
  }

  private hasRoom(): boolean {
    const { maximumClients: maximum = maximumClients, deadlines, idleMs } = this.options;
    if (this.clients.size < maximum) return true;
    const latest = deadlines.after(idleMs()) - spareMs;
    for (const client of this.clients.values()) {
      if (client.deadline > latest) continue;
      client.expire();
      return true;
    }
    return false;
  }
}

interface ClientOptions {
  readonly deadlines: Deadlines;
  readonly idleMs: number;
  readonly respond: (data: Buffer) => void;
  readonly onClosed: () => void;
}

class Client implements Expiring {
  deadline: number;
  /** As of `endpointKey`. */
  readonly endpoint: string;
  private readonly socket: Socket;
  private waiting: Buffer[] | undefined = [];
  private isClosed = false;

  constructor(
    endpoint: Endpoint,
    private readonly options: ClientOptions,
  ) {
    const { deadlines, idleMs, respond } = options;
    this.endpoint = endpointKey(endpoint);
    this.deadline = deadlines.after(idleMs);
    deadlines.add(this);
    this.socket = createSocket(isIPv6(endpoint.address) ? 'udp6' : 'udp4');
    this.socket.on('message', (data) => {
      this.deadline = deadlines.after(idleMs);
      respond(data);
    });
    // The endpoint cannot be reached, or has refused a datagram. The next one goes to another endpoint.
    this.socket.on('error', () => this.expire());
    this.socket.once('connect', () => {
      for (const data of this.waiting ?? []) this.socket.send(data);
      this.waiting = undefined;
    });
    // A callback would get the error in place of the event.
    this.socket.connect(endpoint.port, endpoint.address);
  }

  send(data: Buffer): void {
    this.deadline = this.options.deadlines.after(this.options.idleMs);
    if (this.waiting === undefined) this.socket.send(data);
    else if (this.waiting.length < 16) this.waiting.push(data);
  }

  expire(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.options.deadlines.delete(this);
    this.socket.close();
    this.options.onClosed();
  }
}
