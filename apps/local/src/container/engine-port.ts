import { spawn } from 'node:child_process';
import { connect, type Server } from 'node:net';
import { type OpenPort } from './ports';
import { splice } from './tunnel';

/** Passes a listening socket to its parent. A socket stays in the network namespace in which it was created. */
const script = `const server = require('node:net').createServer();
server.listen(Number(process.argv[1]), '127.0.0.1', () => process.send('', server, () => process.exit()));`;

/**
 * Forwards a loopback port of the engine's host to the same port in this container. Opens nothing if that host is the user's machine,
 * where the port is open already, or refuses; the caller checks whether the engine can connect.
 */
export function openOnEngine(port: number): Promise<OpenPort> {
  // The parent is the engine's shim or conmon.
  const args = ['-t', String(process.ppid), '-n', process.execPath, '-e', script, String(port)];
  const child = spawn('nsenter', args, { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
  return new Promise((resolve, reject) => {
    child.once('error', reject).once('close', () => resolve({ port, close: () => undefined }));
    child.once('message', (_message, server: Server) => {
      server.on('connection', (socket) => splice(socket, connect(port, '127.0.0.1')));
      resolve({ port, close: () => server.close() });
    });
  });
}
