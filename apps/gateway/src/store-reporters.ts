import { type Bus } from '#bus';
import { sendRequest } from '#http';
import { type ProcessContext, ProcessReporter, processUser } from '#process';
import { type ConnectTls } from '#store';
import { storeOptions } from './from-settings';
import { type settings } from './settings';

/** Less than the metrics service waits for a response. */
const timeoutMs = 4_000;
const maxBytes = 16 * 2 ** 20;

/**
 * Reporters that send the metrics of each member of the store to the metrics service. It cannot read them itself, since only
 * gateways may connect to the store. If several gateways respond, the first response counts.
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
  const { caPem: ca, certificatePem: cert, keyPem: key } = tls ?? {};
  const { status, text } = await sendRequest(url, { ca, cert, key, timeoutMs, maxBytes });
  if (status !== 200) throw new Error(`${url.href} responded with ${status}`);
  return text;
}
