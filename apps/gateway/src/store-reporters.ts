import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { type Bus } from '#bus';
import { type ProcessContext, ProcessReporter, processUser } from '#process';
import { type ConnectTls } from '#store';
import { readBody } from './extensions/proxy/read-body';
import { storeOptions } from './from-settings';
import { type settings } from './settings';

/** Less than the metrics service waits for a response. */
const timeoutMs = 4_000;
const largestText = 16 * 2 ** 20;

/**
 * Reporters that send the metrics of each member of the store to the metrics service. It cannot read them itself, since only
 * gateways may connect to the store. If several gateways response, the first response counts.
 */
export function storeReporters(process: ProcessContext<typeof settings>, bus: Bus): ProcessReporter[] {
  const { name, clock, logger } = process;
  return storeOptions(process).endpoints.map(
    (endpoint) =>
      new ProcessReporter({
        bus,
        user: processUser(name),
        instance: new URL(endpoint).host,
        job: () => 'etcd',
        // The certificate may have been renewed.
        metrics: () => readMetrics(new URL('/metrics', endpoint), storeOptions(process).tls),
        clock,
        logger,
      }),
  );
}

async function readMetrics(url: URL, tls: ConnectTls | undefined): Promise<string> {
  const signal = AbortSignal.timeout(timeoutMs);
  const { caPem: ca, certificatePem: cert, keyPem: key } = tls ?? {};
  const request = url.protocol === 'http:' ? http.get(url, { signal }) : https.get(url, { signal, ca, cert, key });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  if (response.statusCode !== 200) {
    response.destroy();
    throw new Error(`${url.href} responded with ${response.statusCode}`);
  }
  return (await readBody(response, largestText)).toString();
}
