import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { type AddressInfo, createConnection, type Server, Socket } from 'node:net';

/*
 * A socket that only those who can read its path may use. Windows has no sockets in the file system, and any user can take the name of
 * a named pipe first. There the path is a file with a port of the loopback address, and a token that each request begins with.
 */

/** Removes the token from a request. Undefined if the request does not have it. */
export type Authenticate = (request: string) => string | undefined;

/** Replaces what is at the path. Resolves before the first request is read. */
export async function listenLocally(server: Server, path: string): Promise<Authenticate> {
  await rm(path, { force: true });
  if (process.platform !== 'win32') {
    await once(server.listen(path), 'listening');
    chmodSync(path, 0o600);
    return (request) => request;
  }
  const token = Buffer.from(randomBytes(16).toString('hex'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  writeFileSync(path, `${(server.address() as AddressInfo).port} ${token.toString()}\n`, { mode: 0o600 });
  return (request) => {
    const given = Buffer.from(request).subarray(0, token.length);
    return given.length === token.length && timingSafeEqual(given, token) ? request.slice(token.length) : undefined;
  };
}

/** The socket emits an error if nothing listens. */
export function connectLocally(path: string): Socket {
  if (process.platform !== 'win32') return createConnection(path);
  try {
    const [, port, token = ''] = /^(\d+) (\w+)\n$/.exec(readFileSync(path, 'utf8')) ?? [];
    const socket = createConnection(Number(port), '127.0.0.1');
    socket.write(token);
    return socket;
  } catch (error) {
    return new Socket().destroy(error as Error);
  }
}

/** Also true if the process is suspended or busy, because the kernel accepts the connection. */
export async function isListening(path: string): Promise<boolean> {
  const socket = connectLocally(path);
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
