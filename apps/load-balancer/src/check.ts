import { sendRequest } from '#http';
import { type Clock } from '#machinery';
import { type Address } from '#process';
import { addressText, type BackendState } from './backends';

/** Without the store no gateway is better than another, and each responds with 503 instead of closing connections. */
const path = '/readyz?exclude=etcd&exclude=etcd-readiness';

/**
 * Requests `/readyz` of a gateway. The certificate is not verified: the request has no secrets, and clients verify the gateway's certificate
 * themselves on their forwarded connections. Never rejects.
 */
export function checkReady(address: Address, timeoutMs: number, clock: Clock): Promise<BackendState> {
  const options = { timeoutMs, clock, rejectUnauthorized: false, servername: '' };
  return sendRequest(`https://${addressText(address)}${path}`, options).then(
    ({ status }) => (status === 200 ? 'ready' : 'draining'),
    () => 'dead',
  );
}
