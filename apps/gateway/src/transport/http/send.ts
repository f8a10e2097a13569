import { type IncomingMessage, type ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { type EncodedParts, joinParts, partBytes } from '../../core/cache/encoded-parts';

/** Smaller responses are not compressed (upstream's threshold). */
const gzipThreshold = 128 * 1024;
/** Node.js copies a body that it encrypts together with the head. From this size on, that takes longer than sending the head first. */
const separateThreshold = 128 * 1024;
/** Time for which a client may continue to send a rejected body. */
const lingerMs = 1000;
const warningsLength = 4096;
const cutWarningLength = 256;

/**
 * The headers of a response, with lower-case names. They are collected here and passed to `writeHead` at once: Node.js would validate and
 * copy headers from `setHeader` a second time.
 */
export type Head = Record<string, string | number | string[]>;

/** Adds `Warning` headers in UTF-8. Texts with control characters are left out, as by upstream. */
export function addWarnings(head: Head, warnings: readonly string[] = []): void {
  const valid = fitWarnings(warnings.filter((warning) => !/\p{Cc}/u.test(warning)));
  if (valid.length === 0) return;
  const former = (head['warning'] ?? []) as string[];
  // Node.js writes one byte for each character of a header.
  const encoded = valid.map((warning) => Buffer.from(`299 - ${JSON.stringify(warning)}`).toString('latin1'));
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
export async function send(
  incoming: IncomingMessage,
  response: ServerResponse,
  status: number,
  head: Head,
  body: Buffer | EncodedParts,
): Promise<void> {
  const isCompressed =
    body.length > gzipThreshold && /\bgzip\b/.test(String(incoming.headers['accept-encoding'] ?? ''));
  if (isCompressed) {
    const vary = head['vary'] === undefined ? 'Accept-Encoding' : `${String(head['vary'])}, Accept-Encoding`;
    Object.assign(head, { 'content-encoding': 'gzip', vary });
    response.writeHead(status, head);
    await sendCompressed(response, body);
  } else if (Buffer.isBuffer(body) || body.length <= partBytes || incoming.method === 'HEAD') {
    sendPlain(incoming, response, status, head, joinParts(body));
  } else {
    response.writeHead(status, { ...head, 'content-length': body.length });
    await sendParts(response, body);
  }
}

/** Resolves when the client has received nearly everything, or has disconnected. */
async function sendParts(response: ServerResponse, body: EncodedParts): Promise<void> {
  const closed = new Promise((resolve) => response.once('close', resolve));
  for (const part of body) {
    const written = new Promise((resolve) => response.write(part, resolve));
    await Promise.race([written, closed]);
    if (response.destroyed) return;
  }
  response.end();
}

/** Sends a response as it is. */
export function sendPlain(
  { method }: IncomingMessage,
  response: ServerResponse,
  status: number,
  head: Head,
  body: Buffer,
): void {
  if (status !== 304) head['content-length'] = body.length;
  response.writeHead(status, head);
  if (body.length > separateThreshold) response.flushHeaders();
  response.end(method === 'HEAD' ? undefined : body);
}

/** Compresses a part at a time, so that a long list is never in memory as a whole. */
async function sendCompressed(response: ServerResponse, body: Buffer | EncodedParts): Promise<void> {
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
export function refuseForNow(response: ServerResponse, head: Head, seconds: number): void {
  response.writeHead(429, {
    ...head,
    'content-type': 'text/plain; charset=utf-8',
    'x-content-type-options': 'nosniff',
    'retry-after': String(seconds),
  });
  response.end('Too many requests, please try again later.\n');
}

/**
 * Answers before the client has sent its whole body, then closes the connection after a delay. Closing a socket with
 * unread data resets the connection, and the client might lose the response (RFC 9112, section 9.6).
 */
export function refuseBody(
  incoming: IncomingMessage,
  response: ServerResponse,
  status: number,
  head: Head,
  content: Buffer,
): void {
  response.writeHead(status, { ...head, connection: 'close', 'content-length': content.length });
  response.write(content);
  const hangUp = (): void => {
    clearTimeout(timer);
    response.end();
  };
  const timer = setTimeout(hangUp, lingerMs);
  incoming.once('close', hangUp).once('end', hangUp).resume();
}
