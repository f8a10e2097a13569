import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { type Duplex } from 'node:stream';
import { connect, type TLSSocket } from 'node:tls';
import { type HttpOutcome, type HttpRequest, inspectorAgent } from '#diagnosis';
import { errorMessage } from '#machinery';

const mostBytes = 16_384;
const longestExcerpt = 300;

/** Sends one GET over a connection, and destroys the connection. */
export async function sendGet(connection: Duplex, request: HttpRequest, signal: AbortSignal): Promise<HttpOutcome> {
  const headers = { 'user-agent': inspectorAgent, accept: '*/*', ...request.headers };
  let secure: TLSSocket | undefined;
  try {
    secure = request.isTls ? startTls(connection, request.headers['host'] ?? '') : undefined;
    // The request reports a broken connection while it lasts. Later errors must not end the process.
    for (const stream of [connection, secure]) stream?.on('error', () => undefined);
    const sent = get({ path: request.path, headers, signal, createConnection: () => secure ?? connection });
    sent.on('error', () => undefined);
    const [response] = (await once(sent, 'response', { signal })) as [IncomingMessage];
    const { statusCode: status = 0, statusMessage = '' } = response;
    const location = status >= 300 && status < 400 ? response.headers.location : undefined;
    const statusLine = `${status} ${statusMessage}`.trim();
    const detail = status >= 400 ? await readExcerpt(response) : location;
    return {
      status,
      text: [statusLine, detail?.replace(statusLine, '').trim()].filter(Boolean).join(': '),
      redirect: response.headers['set-cookie'] === undefined ? location : undefined,
      certificateError: secure?.authorized === false ? String(secure.authorizationError) : undefined,
    };
  } catch (error) {
    if (signal.aborted) return { failure: 'timeout', text: 'no response before the time limit' };
    return { failure: 'protocol', text: (error as { reason?: string }).reason ?? errorMessage(error) };
  } finally {
    secure?.destroy();
    connection.destroy();
  }
}

function startTls(socket: Duplex, authority: string): TLSSocket {
  const host = authority.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return connect({ socket, host, servername: isIP(host) ? undefined : host, rejectUnauthorized: false });
}

/** The beginning of an error page as one line, without markup. */
async function readExcerpt(response: IncomingMessage): Promise<string> {
  let body = '';
  try {
    for await (const chunk of response.setEncoding('utf8')) if ((body += String(chunk)).length >= mostBytes) break;
  } catch {
    body += ' (incomplete)';
  }
  const text = body.slice(0, mostBytes).replace(/<(style|script|title)\b.*?(<\/\1>|$)|<[^<>]*>/gis, ' ');
  return text.replace(/\s+/g, ' ').trim().slice(0, longestExcerpt);
}
