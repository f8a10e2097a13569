import { spawn } from 'node:child_process';
import { readFileSync, readlinkSync } from 'node:fs';
import { connect } from 'node:net';
import { type Duplex, duplexPair } from 'node:stream';
import { type RelayedProtocol, type SocketPlace } from '#runtime';
import { connectTo, forwardClients, type OpenPort, type PortServer } from './ports';

/** Passes a listening socket to its parent, or the code of an error. A socket stays in the network namespace in which it was created. */
const script = `const [, protocol, ip, port] = process.argv;
const server = protocol === 'tcp' ? require('node:net').createServer().listen(+port, ip) : require('node:dgram').createSocket('udp4').bind(+port, ip);
server.on('listening', () => process.send('', server, () => process.exit())).on('error', ({ code }) => process.send(code, () => process.exit()));`;

/** Identifies the network namespace of a process across machines. Undefined if the system does not tell. */
export function networkIdOf(pid: number): string | undefined {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8') + readlinkSync(`/proc/${pid}/ns/net`);
  } catch {
    return undefined;
  }
}

/** The address of the engine's host, as this container sees it. */
export function defaultGateway(): string | undefined {
  const [, hex] = /^\S+\t0{8}\t(\w{8})\t/m.exec(readFileSync('/proc/net/route', 'utf8')) ?? [];
  return hex && Buffer.from(hex, 'hex').reverse().join('.');
}

/** Forwards a port of the engine's host into this container, with the engine's rights. Rejects with the system's error. */
export async function publishOnEngine(
  protocol: RelayedProtocol,
  { ip, port }: SocketPlace,
  target: SocketPlace,
): Promise<OpenPort> {
  // The parent is the engine's shim or conmon.
  const args = ['-t', String(process.ppid), '-n', process.execPath, '-e', script, protocol, ip, String(port)];
  const child = spawn('nsenter', args, { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
  const server = await new Promise<PortServer>((resolve, reject) => {
    const refuse = (code: string): void =>
      reject(Object.assign(new Error(`${code}: ${protocol} ${ip}:${port}`), { code, address: ip, port }));
    child.once('error', reject).once('close', () => refuse('EACCES'));
    child.once('message', (code: string, opened?: PortServer) =>
      opened === undefined ? refuse(code) : resolve(opened),
    );
  });
  return forwardClients(server, (): Duplex => {
    if (protocol === 'tcp')
      return connect({ host: target.ip, port: target.port || port, allowHalfOpen: true, noDelay: true });
    const [near, far] = duplexPair();
    // An error, such as a closed port, ends only the flow of this client.
    for (const end of [near, far])
      end.on('error', () => undefined).once('close', () => [near, far].forEach((one) => one.destroy()));
    connectTo(far, { protocol, ip: target.ip, port: target.port || port });
    return near;
  });
}

/**
 * Forwards a loopback port of the engine's host to the same port in this container. Opens nothing if that host is the user's machine,
 * where the port is open already, or refuses; the caller checks whether the engine can connect.
 */
export function openOnEngine(port: number): Promise<OpenPort> {
  const place = { ip: '127.0.0.1', port };
  return publishOnEngine('tcp', place, place).catch(() => ({ port, close: () => undefined }));
}
