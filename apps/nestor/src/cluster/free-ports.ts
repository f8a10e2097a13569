import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

/** Returns different free ports of the loopback address. Another process may take one before the caller uses it. */
export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}

/** The preferred port, or another one if it is in use. */
export async function freePort(host: string, preferred: number): Promise<number> {
  for (const port of [preferred, 0]) {
    const server = createServer().listen(port, host);
    try {
      await once(server, 'listening');
    } catch {
      continue;
    }
    const { port: free } = server.address() as AddressInfo;
    await new Promise((resolve) => server.close(resolve));
    return free;
  }
  throw new Error(`there is no free port on ${host}`);
}
