import { on } from 'node:events';
import ipaddr from 'ipaddr.js';
import { type WebSocket } from 'ws';
import { messageOfResponse } from '#client/streams';
import { type Inspection, type ListeningSocket } from '#diagnosis';
import { channel } from '#streaming';

const socketTables = ['/proc/net/tcp', '/proc/net/tcp6', '/proc/net/udp', '/proc/net/udp6'];
/** For cgroups v2 and v1. */
const oomCounters = ['/sys/fs/cgroup/memory.events', '/sys/fs/cgroup/memory/memory.oom_control'];
/** No container has all of these files, so `cat` exits with 1 after it has printed the others. */
export const socketCommand = ['cat', ...socketTables, ...oomCounters];
const mostBytes = 4 << 20;
const hexEndpoint = '((?:[0-9A-F]{8}|[0-9A-F]{32}):[0-9A-F]{4})';
/** The local and the remote endpoint, the state, and the number of retransmissions. */
const socketRow = new RegExp(String.raw`^ *\d+: ${hexEndpoint} ${hexEndpoint} (\w\w) \S+(?: \S+ ([0-9A-F]{8}))?`, 'gm');
/** The kernel's numbers for TCP states. A UDP socket that accepts datagrams from anyone has the state CLOSE. */
const states = { synSent: '02', close: '07', listen: '0A' };
const dockerResolver = '127.0.0.11';

/** Reads the output of `socketCommand` from an exec stream. */
export async function readSockets(socket: WebSocket, signal: AbortSignal): Promise<Inspection> {
  const messages = on(socket, 'message', { signal, close: ['close'] }) as AsyncIterable<[Buffer]>;
  socket.resume();
  let [table, status] = ['', ''];
  for await (const [message] of messages) {
    if (message[0] === channel.error) status += message.toString('utf8', 1);
    else table += message.toString('latin1', 1);
    if (table.length + status.length > mostBytes) throw new Error('it has too many connections to list');
  }
  if (status === '' || !table.includes('local_address'))
    throw new Error(`cannot list its sockets with cat: ${messageOfResponse(status) || 'the connection was closed'}`);
  return { ...parseSockets(table), oomKills: Number(/^oom_kill (\d+)$/m.exec(table)?.[1] ?? 0) };
}

export function parseSockets(table: string): Pick<Inspection, 'sockets' | 'udpSockets' | 'connectionAttempts'> {
  const rows = [...table.matchAll(socketRow)].map(([, local = '', remote = '', state, retransmissions = '0']) => ({
    local,
    remote,
    state,
    retransmissions: parseInt(retransmissions, 16),
  }));
  const boundIn = (wanted: string): ListeningSocket[] =>
    rows
      .filter(({ state, remote }) => state === wanted && remote.endsWith(':0000'))
      .map(({ local }) => parseEndpoint(local))
      .map(({ ip, port }) => ({
        address: ip.kind() === 'ipv6' ? `[${ip.toString()}]` : ip.toString(),
        port,
        isLoopback: ip.range() === 'loopback',
      }))
      .filter(({ address }) => address !== dockerResolver);
  const connectionAttempts = rows
    .filter(({ state }) => state === states.synSent)
    .map(({ remote, retransmissions }) => {
      const { ip, port } = parseEndpoint(remote);
      return { host: ip.toString(), port, retransmissions };
    });
  return { sockets: boundIn(states.listen), udpSockets: boundIn(states.close), connectionAttempts };
}

function parseEndpoint(text: string): { ip: ipaddr.IPv4 | ipaddr.IPv6; port: number } {
  const [hex = '', port = ''] = text.split(':');
  // The kernel prints each 32-bit word in the machine's byte order, which is little-endian on amd64 and arm64.
  const ip = ipaddr.process(ipaddr.fromByteArray([...Buffer.from(hex, 'hex').swap32()]).toString());
  return { ip, port: parseInt(port, 16) };
}
