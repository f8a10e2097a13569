import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { type Duplex } from 'node:stream';
import { type RelayedProtocol, type SocketPlace } from '#runtime';
import { splice } from './tunnel';

export interface Destination extends SocketPlace {
  readonly protocol: RelayedProtocol;
}

export type PortServer = Server | Socket;

export interface OpenPort {
  readonly port: number;
  close(): void;
}

/** For each port. A UDP client counts as one until it has been silent for `FLOW_IDLE_MS`. */
const MAX_CONNECTIONS = 4096;
const FLOW_IDLE_MS = 60_000;

/**
 * On the user's machine: opens a port, and forwards each client to a stream that `connectTo` serves in the container.
 * Rejects with the system's error.
 */
export async function openPort(
  protocol: RelayedProtocol,
  { ip, port }: SocketPlace,
  dial: (port: number) => Duplex,
): Promise<OpenPort> {
  // macOS gives ordinary users the ports below 1024 only on all addresses, so clients of other machines are refused here.
  const isFiltered = process.platform === 'darwin' && ip === '127.0.0.1' && port > 0 && port < 1024;
  const accepts = (address = ''): boolean => !isFiltered || address.startsWith('127.');
  const host = isFiltered ? '0.0.0.0' : ip;
  const server = protocol === 'tcp' ? createServer().listen(port, host) : createSocket('udp4').bind(port, host);
  await once(server, 'listening').catch((error: unknown) => {
    server.close();
    throw error;
  });
  return forwardClients(server, dial, accepts);
}

/** Forwards each client of an open port to a stream of its own. */
export function forwardClients(
  server: PortServer,
  dial: (port: number) => Duplex,
  accepts: (address?: string) => boolean = () => true,
): OpenPort {
  const channels = new Map<unknown, Duplex>();
  const add = (client: unknown): Duplex => {
    const channel = dial(opened).once('close', () => channels.delete(client));
    channels.set(client, channel);
    return channel;
  };
  if ('listen' in server) serveTcp(server, add, accepts);
  else serveUdp(server, channels, add, accepts);
  // From now on errors concern one client, such as a failed `accept`.
  server.on('error', () => undefined);
  const { port: opened } = server.address() as AddressInfo;
  const close = (): void => {
    server.close();
    for (const channel of channels.values()) channel.destroy();
  };
  return { port: opened, close };
}

function serveTcp(server: Server, add: (client: unknown) => Duplex, accepts: (address?: string) => boolean): void {
  server.maxConnections = MAX_CONNECTIONS;
  server.on('connection', (socket) => {
    socket.allowHalfOpen = true;
    if (accepts(socket.remoteAddress)) splice(socket.setNoDelay().setKeepAlive(true), add(socket));
    else socket.destroy();
  });
}

function serveUdp(
  socket: Socket,
  flows: ReadonlyMap<unknown, Duplex>,
  add: (client: unknown) => Duplex,
  accepts: (address: string) => boolean,
): void {
  socket.on('message', (datagram, { address, port }) => {
    const client = `${address}:${port}`;
    let flow = flows.get(client);
    if (flow === undefined && flows.size < MAX_CONNECTIONS && accepts(address)) {
      flow = add(client);
      onDatagram(flow, (response) => socket.send(response, port, address));
    }
    if (flow !== undefined) sendDatagram(flow, datagram);
  });
}

/** In the container: connects a stream of `openPort` to its destination. */
export function connectTo(channel: Duplex, { protocol, ip, port }: Destination): void {
  if (protocol === 'tcp') return splice(channel, connect({ host: ip, port, allowHalfOpen: true, noDelay: true }));
  const idle = setTimeout(() => channel.destroy(), FLOW_IDLE_MS);
  const socket = createSocket('udp4', (datagram) => {
    idle.refresh();
    sendDatagram(channel, datagram);
  });
  socket.on('error', (error) => channel.destroy(error));
  socket.connect(port, ip, () =>
    onDatagram(channel, (datagram) => {
      idle.refresh();
      socket.send(datagram);
    }),
  );
  channel.once('close', () => {
    clearTimeout(idle);
    socket.close();
  });
}

/** Drops the datagram if the stream is congested. */
function sendDatagram(channel: Duplex, datagram: Buffer): void {
  if (channel.writableLength > 256 * 1024 || channel.destroyed) return;
  channel.write(Buffer.concat([Buffer.of(datagram.length >> 8, datagram.length & 255), datagram]));
}

function onDatagram(channel: Duplex, listener: (datagram: Buffer) => void): void {
  let pending: Buffer = Buffer.alloc(0);
  channel.on('data', (chunk: Buffer) => {
    pending = Buffer.concat([pending, chunk]);
    while (!channel.destroyed && pending.length >= 2 && pending.length >= 2 + pending.readUInt16BE()) {
      const end = 2 + pending.readUInt16BE();
      listener(pending.subarray(2, end));
      pending = pending.subarray(end);
    }
  });
}
