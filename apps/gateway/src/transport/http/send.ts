import { type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { utf8HeaderValue } from '#machinery';
import { type EncodedParts, joinParts, partBytes } from '../../core/cache/encoded-parts';
import { type Exchange, type Head } from './exchange';

/** Smaller responses are not compressed (upstream's threshold). */
const gzipThreshold = 128 * 1024;
const warningsLength = 4096;
const cutWarningLength = 256;

/** Adds `Warning` headers in UTF-8. Texts with control characters are left out, as by upstream. */
export function addWarnings(head: Head, warnings: readonly string[] = []): void {
  const valid = fitWarnings(warnings.filter((warning) => !/\p{Cc}/u.test(warning)));
  if (valid.length === 0) return;
  const former = (head['warning'] ?? []) as string[];
  const encoded = valid.map((warning) => utf8HeaderValue(`299 - ${JSON.stringify(warning)}`));
  head['warning'] = [...former, ...encoded];
}

/** Clients limit the size of headers. As upstream, warnings that are too long together are each cut, and the last ones left out. */
function fitWarnings(warnings: readonly string[]): readonly string[] {
  if (warnings.reduce((sum, { length }) => sum + length, 0) <= warningsLength) return warnings;
  const kept: string[] = [];
  let length = 0;
  for (const warning of warnings) {
    if (length >= warningsLength) break;
    kept.push(warning.slice(0, cutWarningLength));
    length += Math.min(warning.length, cutWarningLength);
  }
  return kept;
}

/**
 * Sends a response. Large ones are compressed if the client accepts that. Resolves when the response has been passed to the connection; one of
 * several parts is passed no faster than the client receives it.
 */
export async function send(exchange: Exchange, status: number, head: Head, body: Buffer | EncodedParts): Promise<void> {
  const isCompressed =
    body.length > gzipThreshold && /\bgzip\b/.test(String(exchange.headers['accept-encoding'] ?? ''));
  if (isCompressed) {
    const vary = head['vary'] === undefined ? 'Accept-Encoding' : `${String(head['vary'])}, Accept-Encoding`;
    Object.assign(head, { 'content-encoding': 'gzip', vary });
    exchange.start(status, head);
    if (!exchange.output.writableEnded) await sendCompressed(exchange.output, body);
  } else if (Buffer.isBuffer(body) || body.length <= partBytes || exchange.method === 'HEAD') {
    sendPlain(exchange, status, head, joinParts(body));
  } else {
    exchange.start(status, { ...head, 'content-length': body.length });
    await sendParts(exchange.output, body);
  }
}

/** Resolves when the client has received nearly everything, or has disconnected. */
async function sendParts(response: Writable, body: EncodedParts): Promise<void> {
  const closed = new Promise((resolve) => response.once('close', resolve));
  for (const part of body) {
    const written = new Promise((resolve) => response.write(part, resolve));
    await Promise.race([written, closed]);
    if (response.destroyed) return;
  }
  response.end();
}

/** Sends a response as it is. */
export function sendPlain(exchange: Exchange, status: number, head: Head, body: Buffer): void {
  if (status !== 304) head['content-length'] = body.length;
  exchange.send(status, head, body);
}

/** Compresses a part at a time, so that a long list is never in memory as a whole. */
async function sendCompressed(response: Writable, body: Buffer | EncodedParts): Promise<void> {
  function* copies(): Generator<Buffer> {
    if (Buffer.isBuffer(body)) yield body;
    else for (const part of body) yield Buffer.from(part);
  }
  // A disconnected client is not an error.
  await pipeline(copies, createGzip({ level: 1, chunkSize: partBytes }), response).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_STREAM_PREMATURE_CLOSE') throw error;
  });
}

/** 429 with upstream's plain text. */
export function refuseForNow(exchange: Exchange, head: Head, seconds: number): void {
  const own = {
    'content-type': 'text/plain; charset=utf-8',
    'x-content-type-options': 'nosniff',
    'retry-after': String(seconds),
  };
  sendPlain(exchange, 429, { ...head, ...own }, Buffer.from('Too many requests, please try again later.\n'));
}
