import { type Fields, hopFields } from '../exchange';
import { HttpError } from '../http-error';
import { connectionOptions, parseFields, parseLength } from './fields';

/** The start of a request, with what its fields say about the connection. */
export interface RequestHead {
  readonly method: string;
  /** Path and query. */
  readonly target: string;
  readonly authority: string;
  readonly isHttp10: boolean;
  /** Without the fields that end at the proxy. */
  readonly fields: Fields;
  /** Bytes of the body; undefined if it is chunked. */
  readonly bodyLength: number | undefined;
  /** Whether the connection stays open for further requests (keep-alive). */
  readonly isPersistent: boolean;
  readonly expectsContinue: boolean;
  readonly upgrade: string | undefined;
}

const requestLine = /^([!#$%&'*+\-.^_`|~\w]+) ([!-~\x80-\xff]+) HTTP\/1\.([01])$/;
const hostName = /^(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?$/i;
const absolute = /^https?:\/\/([^/?#]+)(.*)$/i;

/**
 * Whether method, path and host of an HTTP/2 request are also valid in HTTP/1.1. There, a space or a line break in them could hide a second
 * request.
 */
export function isRequestLine(method: string, target: string, authority: string): boolean {
  if (method === 'CONNECT') return false;
  return requestLine.test(`${method} ${target} HTTP/1.1`) && target.startsWith('/') && hostName.test(authority);
}

/** Fields that only concern the connection to the client, and are not forwarded. HTTP/2 backends get `te: trailers` from the proxy. */
const endsHere: ReadonlySet<string> = new Set([...hopFields, 'content-length']);

/**
 * Parses a request up to its empty line. Throws an `HttpError` for everything that two servers could understand in two ways (RFC 9112,
 * sections 2.2, 3.2 and 6.3), so that no request can be hidden in another.
 */
export function parseRequestHead(head: string): RequestHead {
  const lineEnd = head.indexOf('\r\n');
  const line = requestLine.exec(lineEnd < 0 ? head : head.slice(0, lineEnd));
  if (line === null) throw new HttpError(400, 'invalid request line');
  const [, method = '', requested = '', minor] = line;
  const received = parseFields(head, lineEnd < 0 ? head.length : lineEnd + 2);
  const isHttp10 = minor === '0';

  let host: string | undefined;
  let length: number | undefined;
  let isChunked = false;
  let options: readonly string[] = [];
  let expect = '';
  let upgrade: string | undefined;
  let endings = 0;
  for (let index = 0; index < received.length; index += 2) {
    const name = received[index] as string;
    if (!endsHere.has(name)) continue;
    endings++;
    const value = received[index + 1] as string;
    if (name === 'host') {
      if (host !== undefined) throw new HttpError(400, 'several host fields');
      host = value;
    } else if (name === 'content-length') {
      if (length !== undefined) throw new HttpError(400, 'several content-length fields');
      length = parseLength(value);
    } else if (name === 'transfer-encoding') {
      if (isChunked || isHttp10) throw new HttpError(400, 'invalid transfer-encoding');
      if (value.toLowerCase() !== 'chunked') throw new HttpError(501, 'unknown transfer-encoding');
      isChunked = true;
    } else if (name === 'connection') options = [...options, ...connectionOptions(value)];
    else if (name === 'expect') expect = value.toLowerCase();
    else if (name === 'upgrade') upgrade = value;
  }
  if (isChunked && length !== undefined) throw new HttpError(400, 'both content-length and transfer-encoding');
  if (expect !== '' && expect !== '100-continue') throw new HttpError(417, 'unknown expectation');

  const { target, authority } = splitTarget(method, requested, host, isHttp10);
  const hasBody = isChunked || (length ?? 0) > 0;
  const switches = upgrade !== undefined && options.includes('upgrade') && !isHttp10 && !hasBody;
  return {
    method,
    target,
    authority,
    isHttp10,
    fields: endings === 0 ? received : withoutFields(received, options),
    bodyLength: isChunked ? undefined : (length ?? 0),
    isPersistent: isHttp10 ? options.includes('keep-alive') : !options.includes('close'),
    expectsContinue: expect !== '' && hasBody && !isHttp10,
    // A backend that accepts HTTP/2 without TLS would get requests that no rule has seen.
    upgrade: switches && !/h2c/i.test(upgrade ?? '') ? upgrade : undefined,
  };
}

function splitTarget(
  method: string,
  requested: string,
  host: string | undefined,
  isHttp10: boolean,
): { readonly target: string; readonly authority: string } {
  if (method === 'CONNECT') throw new HttpError(405, 'CONNECT is not supported');
  if (host === undefined && !isHttp10) throw new HttpError(400, 'no host field');
  if (host !== undefined && host !== '' && !hostName.test(host)) throw new HttpError(400, 'invalid host');
  if (requested.startsWith('/')) return { target: requested, authority: host ?? '' };
  if (requested === '*' && method === 'OPTIONS') return { target: '*', authority: host ?? '' };
  // The host in the request line takes precedence over the field (RFC 9112, section 3.2.2).
  const [, authority = '', path = ''] = absolute.exec(requested) ?? [];
  if (!hostName.test(authority)) throw new HttpError(400, 'invalid request target');
  return { target: path.startsWith('/') ? path : `/${path}`, authority };
}

/** Without the fields of the connection, and those that its options name (RFC 9110, section 7.6.1). */
export function withoutFields(received: Fields, options: readonly string[]): Fields {
  const fields: string[] = [];
  for (let index = 0; index < received.length; index += 2) {
    const name = received[index] as string;
    if (!endsHere.has(name) && !options.includes(name)) fields.push(name, received[index + 1] as string);
  }
  return fields;
}
