import http, { type ClientRequest, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { pipeline, type Duplex, type Readable } from 'node:stream';
import { createGunzip, createGzip } from 'node:zlib';
import { connectionFields } from '#machinery';
import { type WireRequest } from '../../core/request/api-request';
import { type StreamResult } from '../../core/request/api-result';
import { type Backend, maximumHeaderBytes, unreachable } from './backend';
import { linkRewriter, type Place, rewriteUrl } from './rewrite';

/** Hop-by-hop headers (RFC 9110, section 7.6.1). */
const hopByHop = new Set([...connectionFields, 'proxy-authenticate', 'proxy-authorization', 'te', 'trailer']);
/** Credentials and impersonation headers, which are not forwarded to backends. */
const confidential = /^(?:authorization|impersonate-.*)$/;

/** Browsers cannot set `authorization`. They send the bearer token as a WebSocket protocol. */
const tokenProtocol = /^base64url\.bearer\.authorization\.k8s\.io\./;

/** HTML pages whose links are rewritten: those in UTF-8, which is the default. */
const page = /^text\/html\s*(?:;\s*charset="?(?:utf-?8|us-ascii)"?\s*)?$/i;

/** A request that is being forwarded. */
export interface Passage {
  readonly method: string;
  /** The path on the backend, encoded. */
  readonly path: string;
  readonly place: Place;
  readonly wire: WireRequest;
  /** Headers that the gateway adds to the client's headers. */
  readonly ownHeaders?: OutgoingHttpHeaders;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
}

/** Forwards a request and returns the backend's response. @throws ServiceUnavailable if the backend does not respond */
export async function forward(passage: Passage, backend: Backend): Promise<StreamResult> {
  const outgoing = await open(passage, backend, { connection: 'close', ...bodyFraming(passage.wire) });
  const response = new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.once('response', resolve);
    outgoing.on('error', (error) => reject(unreachable(error.message)));
  });
  // Errors while sending show up as a missing or failed response.
  pipeline(passage.wire.body, outgoing, () => undefined);
  return returned(await response, passage);
}

/**
 * Forwards an upgrade request. The backend's response and everything after it pass through unchanged. Resolves when the
 * connection ends.
 * @throws ServiceUnavailable if the backend does not respond
 */
export async function forwardUpgrade(passage: Passage, backend: Backend, client: Duplex, head: Buffer): Promise<void> {
  const { upgrade } = passage.wire.headers;
  const outgoing = await open(passage, backend, { connection: 'Upgrade', upgrade });
  await new Promise<void>((resolve, reject) => {
    outgoing.on('error', (error) => reject(unreachable(error.message)));
    outgoing.once('upgrade', (response, socket, first) => {
      client.write(headOf(response));
      if (first.length > 0) client.write(first);
      if (head.length > 0) socket.write(head);
      const end = (): void => {
        client.destroy();
        socket.destroy();
        resolve();
      };
      client.once('close', end).pipe(socket);
      socket.on('error', end).once('close', end).pipe(client);
    });
    outgoing.once('response', (response) => {
      client.write(headOf(response));
      pipeline(response, client, () => resolve());
    });
    outgoing.end();
  });
}

/**
 * Marks a body of unknown length. Otherwise Node.js sends it without a frame if the method usually has none, and the
 * backend reads it as another request.
 */
export function bodyFraming({ headers }: WireRequest): OutgoingHttpHeaders {
  return headers['transfer-encoding'] === undefined ? {} : { 'transfer-encoding': 'chunked' };
}

async function open(passage: Passage, backend: Backend, own: OutgoingHttpHeaders): Promise<ClientRequest> {
  const { method, path, wire, signal } = passage;
  const socket = await backend.connect(signal);
  // The connection serves this request only, so the request closes it.
  return http.request({
    createConnection: () => socket,
    maxHeaderSize: maximumHeaderBytes,
    method,
    path: `${path}${wire.query === '' ? '' : `?${wire.query}`}`,
    headers: { host: backend.authority, ...forwardedHeaders(passage), ...own },
    signal,
  });
}

/** The headers for the backend: the client's headers without credentials and hop-by-hop headers, and the proxy's own. */
export function forwardedHeaders(passage: Omit<Passage, 'signal' | 'method'>): OutgoingHttpHeaders {
  const { path, place, ownHeaders } = passage;
  const { headers, remoteAddress } = passage.wire;
  const named = new Set((headers.connection ?? '').split(',').map((name) => name.trim().toLowerCase()));
  const kept = Object.entries(headers).filter(
    ([name, value]) => value !== undefined && !hopByHop.has(name) && !named.has(name) && !confidential.test(name),
  );
  const { 'sec-websocket-protocol': protocols } = headers;
  const chain = [headers['x-forwarded-for'], remoteAddress].flat().filter((address) => address !== undefined);
  return {
    ...Object.fromEntries(kept),
    ...(protocols === undefined ? {} : { 'sec-websocket-protocol': withoutToken(protocols) }),
    ...(headers.host === undefined ? {} : { 'x-forwarded-host': headers.host }),
    'x-forwarded-uri': `${place.prefix}${path}`,
    ...(chain.length === 0 ? {} : { 'x-forwarded-for': chain.join(', ') }),
    ...ownHeaders,
  };
}

function withoutToken(protocols: string): string {
  const names = protocols.split(',').map((name) => name.trim());
  return names.filter((name) => !tokenProtocol.test(name)).join(', ');
}

/** The headers of a response for the client, without hop-by-hop headers. */
export function returnedHeaders(response: IncomingMessage): Record<string, string | readonly string[]> {
  const headers: Record<string, string | readonly string[]> = {};
  for (const [name, value] of Object.entries(response.headers))
    if (value !== undefined && !hopByHop.has(name)) headers[name] = value;
  return headers;
}

async function returned(response: IncomingMessage, { method, place }: Passage): Promise<StreamResult> {
  const headers = returnedHeaders(response);
  const status = response.statusCode ?? 502;
  const { location, 'content-type': type = '', 'content-encoding': encoding = '' } = response.headers;
  if (location !== undefined) headers.location = rewriteUrl(location, place);
  const isPage = location === undefined && page.test(type) && ['', 'gzip'].includes(encoding);
  if (!isPage || method === 'HEAD') return { type: 'stream', status, headers, body: response };
  delete headers['content-length'];
  return { type: 'stream', status, headers, body: await rewritten(response, encoding === 'gzip', place) };
}

async function rewritten(response: IncomingMessage, isCompressed: boolean, place: Place): Promise<Readable> {
  const rewriter = await linkRewriter(place);
  // Errors of any stream reach the reader of the last one.
  const told = (): void => undefined;
  // Decode first, so that no character is split between chunks.
  if (!isCompressed) return pipeline(response.setEncoding('utf8'), rewriter, told);
  return pipeline(response, createGunzip().setEncoding('utf8'), rewriter, createGzip(), told);
}

/** The status line and headers as received. */
function headOf({ statusCode, statusMessage, rawHeaders }: IncomingMessage): string {
  const lines = [`HTTP/1.1 ${statusCode} ${statusMessage}`];
  for (let index = 0; index < rawHeaders.length; index += 2)
    lines.push(`${rawHeaders[index]}: ${rawHeaders[index + 1]}`);
  return `${lines.join('\r\n')}\r\n\r\n`;
}
