import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { type Relay } from '#runtime';

/** Returns different free ports of the loopback address. Another process may take one before the caller uses it. */
export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}

/** Resolves with the reason why this user cannot listen on a port of this machine. Undefined if the port is free. */
export type PortProbe = (port: number) => Promise<Refusal | undefined>;
export type Refusal = 'EADDRINUSE' | 'EACCES';

export const probePort: PortProbe = async (port) => {
  // On macOS and Windows, a socket on one of these addresses does not keep another from the other one.
  for (const host of ['0.0.0.0', '127.0.0.1']) {
    const server = createServer((socket) => socket.destroy()).listen(port, host);
    const refusal = await once(server, 'listening').then(() => undefined, refusalOf);
    // macOS allows the ports below 1024 to all users, but only on the first address.
    if (refusal !== undefined) return refusal === 'EACCES' && host !== '0.0.0.0' ? undefined : refusal;
    await new Promise((resolve) => server.close(resolve));
  }
  return undefined;
};

/** Checks ports of the host through the relay, because a rootless cluster runs in a separate network namespace. */
export function probeThrough(relay: Relay): PortProbe {
  return (port) =>
    relay.open('tcp', { ip: '0.0.0.0', port }, { ip: '127.0.0.1', port: 0 }).then((opened) => {
      opened.close();
      return undefined;
    }, refusalOf);
}

/** Makes a loopback port of this network namespace reachable at a free loopback port of the host. */
export function publisherThrough(relay: Relay): (port: number) => ReturnType<Relay['open']> {
  return (port) => relay.open('tcp', { ip: '127.0.0.1', port: 0 }, { ip: '127.0.0.1', port });
}

function refusalOf(error: NodeJS.ErrnoException): Refusal {
  if (error.code !== 'EADDRINUSE' && error.code !== 'EACCES') throw error;
  return error.code;
}
