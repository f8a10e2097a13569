import { connect as connectTcp } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { type Endpoint } from '../../table/routing-table';
import { backendTlsOptions } from '../backend-tls';
import { type Deadlines } from '../deadlines';
import { lookupFor } from '../remote-lookup';
import {
  endpointKey,
  type UpstreamExchange,
  type UpstreamListener,
  type UpstreamRequest,
  type UpstreamTransport,
} from '../upstream';
import { UpstreamConnection } from './upstream-connection';

const maximumIdle = 128;
/** Shorter than the 5 s after which Node servers close idle connections. */
const idleMs = 4_000;

/** Connections to the endpoints of HTTP/1.1 backends, kept open for further requests. */
export class UpstreamPool implements UpstreamTransport {
  private readonly idle = new Map<string, UpstreamConnection[]>();
  private readonly open = new Set<UpstreamConnection>();
  private isStopped = false;

  constructor(
    readonly deadlines: Deadlines,
    private readonly isTls: boolean,
  ) {}

  send(endpoint: Endpoint, request: UpstreamRequest, listener: UpstreamListener): UpstreamExchange {
    const key = endpointKey(endpoint);
    const connection = this.idle.get(key)?.pop() ?? this.connect(endpoint, key);
    connection.send(request, listener);
    return connection;
  }

  retain(isUsed: (key: string) => boolean): void {
    for (const [key, connections] of this.idle) {
      if (isUsed(key)) continue;
      this.idle.delete(key);
      for (const connection of connections) connection.close();
    }
  }

  stop(): void {
    this.isStopped = true;
    for (const connection of this.open) connection.close();
  }

  release(connection: UpstreamConnection): void {
    const connections = this.idle.get(connection.key) ?? [];
    if (this.isStopped || connections.length >= maximumIdle) return connection.close();
    connection.deadline = this.deadlines.after(idleMs);
    connections.push(connection);
    this.idle.set(connection.key, connections);
  }

  forget(connection: UpstreamConnection): void {
    this.open.delete(connection);
    const connections = this.idle.get(connection.key);
    const index = connections?.indexOf(connection) ?? -1;
    if (connections === undefined || index < 0) return;
    connections.splice(index, 1);
    if (connections.length === 0) this.idle.delete(connection.key);
  }

  private connect(endpoint: Endpoint, key: string): UpstreamConnection {
    const options = { host: endpoint.address, port: endpoint.port, noDelay: true, lookup: lookupFor(endpoint) };
    const socket = this.isTls ? connectTls({ ...options, ...backendTlsOptions(endpoint) }) : connectTcp(options);
    const connection = new UpstreamConnection(socket, key, this);
    this.open.add(connection);
    return connection;
  }
}
