import { connect } from 'node:net';

/** Opens a TCP connection and closes it. The other machine's kernel responds, so the result does not depend on the load of its processes. */
export function tryConnect(host: string, port: number, timeoutMs: number): Promise<'accepted' | 'refused' | 'silent'> {
  const socket = connect({ host, port, timeout: timeoutMs });
  return new Promise<'accepted' | 'refused' | 'silent'>((resolve) => {
    socket.once('connect', () => resolve('accepted'));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED' ? 'refused' : 'silent'));
    // A busy process runs its timers before it reads a response that has arrived in time.
    socket.once('timeout', () => setImmediate(resolve, 'silent'));
  }).finally(() => socket.destroy());
}
