import { sendRequest } from '#http';

/** Reads a page of metrics. Redirects are not followed. Rejects after 5 s, and for pages of more than 8 MiB. */
export async function scrape(url: URL): Promise<string> {
  const { status, text } = await sendRequest(url, {
    headers: { accept: 'text/plain;version=0.0.4' },
    timeoutMs: 5_000,
    maxBytes: 8 << 20,
    // Pods have certificates of their own, if any.
    rejectUnauthorized: false,
  });
  if (status !== 200) throw new Error(`${url.href} responds with ${status}`);
  return text;
}
