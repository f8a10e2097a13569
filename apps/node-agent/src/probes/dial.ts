import net from 'node:net';
import { goConnectErrors, joinHostPort } from '#machinery';
import { type ProbeResult } from './probe-state';

/** Succeeds if a connection can be opened. */
export function tcpConnect(host: string, port: number, timeoutMs: number): Promise<ProbeResult> {
  return new Promise((resolve) => {
    const address = joinHostPort(host, port);
    const socket = net.connect({ host, port });
    const stop = startDeadline(timeoutMs, () =>
      finish({ outcome: 'failure', message: `dial tcp ${address}: i/o timeout` }),
    );
    const finish = (result: ProbeResult): void => {
      stop();
      socket.destroy();
      resolve(result);
    };
    socket.once('connect', () => finish({ outcome: 'success', message: '' }));
    socket.once('error', (error) => finish({ outcome: 'failure', message: dialError(error, address) }));
  });
}

const intervals = 10;

/**
 * Calls `expired` after `timeoutMs`, unless the returned function is called first. The time is counted in ten
 * intervals. If this process is paused, or the machine is overloaded, the whole pause counts as one interval. Responses
 * that arrived during the pause are therefore read before the deadline expires, and a container does not fail its probe
 * because of the agent.
 */
export function startDeadline(timeoutMs: number, expired: () => void): () => void {
  let left = intervals;
  const timer = setInterval(() => {
    left -= 1;
    if (left > 0) return;
    clearInterval(timer);
    expired();
  }, timeoutMs / intervals);
  return () => clearInterval(timer);
}

const texts: Readonly<Record<string, string>> = {
  ...goConnectErrors,
  ECONNRESET: 'read: connection reset by peer',
};

/** Formats a socket error like the `net` package of Go, since these are the texts that people search for. */
export function dialError(error: unknown, address: string): string {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'ECONNRESET' && message === 'socket hang up') return 'EOF';
  const text = code === undefined ? undefined : texts[code];
  return text === undefined ? message : code === 'ECONNRESET' ? text : `dial tcp ${address}: ${text}`;
}
