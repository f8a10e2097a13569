import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { boundedText } from '../prometheus/bounded-text';

const timeoutMs = 5_000;
const maximumBytes = 8 << 20;

/** Reads a page of metrics. Redirects are not followed. Rejects after 5 s, and for pages of more than 8 MiB. */
export async function scrape(url: URL): Promise<string> {
  const signal = AbortSignal.timeout(timeoutMs);
  const options = { signal, agent: false, headers: { accept: 'text/plain;version=0.0.4' } } as const;
  // Pods have certificates of their own, if any.
  const request =
    url.protocol === 'https:' ? https.get(url, { ...options, rejectUnauthorized: false }) : http.get(url, options);
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  if (response.statusCode !== 200) {
    response.destroy();
    throw new Error(`${url.href} responds with ${response.statusCode}`);
  }
  return boundedText(response, maximumBytes);
}
