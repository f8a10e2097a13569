import { type IncomingHttpHeaders, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';

/** Only these request headers are forwarded. Others, such as the session cookie, must not reach the API server. */
const requestHeaders = ['accept', 'accept-encoding', 'content-type', 'content-encoding', 'if-none-match'];
const handshakeHeaders = ['sec-websocket-key', 'sec-websocket-version', 'sec-websocket-protocol'];
const responseHeaders = [
  'audit-id',
  'content-encoding',
  'content-length',
  'content-type',
  'etag',
  'retry-after',
  'warning',
];
const upgradeHeaders = ['sec-websocket-accept', 'sec-websocket-protocol'];

export const requestHeadersOf = (headers: IncomingHttpHeaders): OutgoingHttpHeaders => pick(headers, requestHeaders);
export const handshakeHeadersOf = (headers: IncomingHttpHeaders): OutgoingHttpHeaders =>
  pick(headers, handshakeHeaders);
export const responseHeadersOf = (headers: IncomingHttpHeaders): OutgoingHttpHeaders => pick(headers, responseHeaders);
export const upgradeHeadersOf = (headers: IncomingHttpHeaders): OutgoingHttpHeaders => pick(headers, upgradeHeaders);

/** The start of a response, for a socket that the HTTP server has handed over. */
export function headOf(
  { statusCode = 502, statusMessage = '' }: Pick<IncomingMessage, 'statusCode' | 'statusMessage'>,
  headers: OutgoingHttpHeaders,
): string {
  const close = statusCode === 101 ? {} : { connection: 'close' };
  const lines = Object.entries({ ...headers, ...close }).flatMap(([name, values]) =>
    [values].flat().map((value) => `${name}: ${String(value)}\r\n`),
  );
  return `HTTP/1.1 ${statusCode} ${statusMessage}\r\n${lines.join('')}\r\n`;
}

function pick(headers: IncomingHttpHeaders, names: readonly string[]): OutgoingHttpHeaders {
  return Object.fromEntries(names.flatMap((name) => (headers[name] === undefined ? [] : [[name, headers[name]]])));
}
