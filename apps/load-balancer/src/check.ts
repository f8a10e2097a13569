import { type Agent } from 'node:https';
import { sendRequest } from '#http';
import { type Clock } from '#machinery';
import { type Address } from '#process';
import { addressText, type BackendState } from './backends';

/** Without the store no gateway is better than another, and each responds with 503 instead of closing connections. */
const path = '/readyz?exclude=etcd&exclude=etcd-readiness';

/**
 * Requests `/readyz` of a gateway. The certificate is not verified: the request has no secrets, and clients verify the gateway's certificate
 * themselves on their forwarded connections. Never rejects.
 * @param agent keeps the connection for the next check. A TLS handshake every second would be most of an idle load balancer's work
 */
export function checkReady(address: Address, timeoutMs: number, clock: Clock, agent?: Agent): Promise<BackendState> {
  const options = { timeoutMs, clock, agent, rejectUnauthorized: false, servername: '' };
  return sendRequest(`https://${addressText(address)}${path}`, options).then(
    ({ status }) => (status === 200 ? 'ready' : 'draining'),
    () => 'dead',
  );
}
