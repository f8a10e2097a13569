import { request } from 'node:https';
import { type Clock } from '#machinery';
import { type Address } from '#process';
import { type BackendState } from './backends';

/** Without the store no gateway is better than another, and each responds with 503 instead of closing connections. */
const path = '/readyz?exclude=etcd&exclude=etcd-readiness';

/**
 * Requests `/readyz` of a gateway. The certificate is not verified: the request has no secrets, and clients verify the gateway's certificate
 * themselves on their forwarded connections. Never rejects.
 */
export function checkReady({ host, port }: Address, timeoutMs: number, clock: Clock): Promise<BackendState> {
  return new Promise((resolve) => {
    const question = request(
      { host, port, path, agent: false, rejectUnauthorized: false, servername: '' },
      (response) => {
        response.resume();
        response.on('error', () => end('dead'));
        response.on('end', () => end(response.statusCode === 200 ? 'ready' : 'draining'));
      },
    );
    const timer = clock.setTimer(timeoutMs, () => end('dead'));
    const end = (state: BackendState): void => {
      timer.cancel();
      question.destroy();
      resolve(state);
    };
    // `destroy` above may cause another error.
    question.on('error', () => end('dead'));
    question.end();
  });
}
