import { once } from 'node:events';
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type SecureClientSessionOptions,
} from 'node:http2';
import { text } from 'node:stream/consumers';
import { type HttpResponse } from '#http';
import { type Harness } from './harness';

/** One HTTP/2 connection to a gateway. Requests have the administrator's token, unless `authorization` is given. */
export class Http2Client {
  readonly session: ClientHttp2Session;

  constructor({ gateway, ca }: Harness, options: SecureClientSessionOptions = {}) {
    this.session = connect(gateway.url, { ca: ca.certificatePem, maxSessionMemory: 1000, ...options });
  }

  /** Starts a request. The caller ends its body, unless the method is GET, HEAD or DELETE. */
  open(method: string, path: string, headers: OutgoingHttpHeaders = {}): ClientHttp2Stream {
    const common = { authorization: 'Bearer admin', 'content-type': 'application/json' };
    return this.session.request({ ':method': method, ':path': path, ...common, ...headers });
  }

  /** Sends the body without its length. */
  call(method: string, path: string, body?: object, headers?: OutgoingHttpHeaders): Promise<HttpResponse> {
    const stream = this.open(method, path, headers);
    if (!stream.writableEnded) stream.end(JSON.stringify(body));
    return responseOf(stream);
  }
}

export async function responseOf(stream: ClientHttp2Stream): Promise<HttpResponse> {
  const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
  return { status: Number(headers[':status']), headers, text: await text(stream) };
}
