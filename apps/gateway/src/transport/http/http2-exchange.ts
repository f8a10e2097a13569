import { type Http2Session, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import { type Socket } from 'node:net';
import { PassThrough, type Readable } from 'node:stream';
import { connectionFields } from '#machinery';
import { Exchange, type Head } from './exchange';
import { lingerMs } from './server-limits';

/** Headers that HTTP/2 forbids (RFC 9113, section 8.2.2). Backends of proxies may send them. */
const connectionHeaders = new Set([...connectionFields, 'http2-settings', 'te']);

/** A request and its response on a stream of HTTP/2. Node's compatibility API would add two more streams to each request. */
export class Http2Exchange extends Exchange {
  readonly method: string;
  readonly url: string;
  status = 200;
  /** Kept here because `stream.session` is undefined after the client has reset the stream. */
  private readonly session: Http2Session | undefined;

  /** @param headers are converted in place to those of HTTP/1.1 */
  constructor(
    private readonly stream: ServerHttp2Stream,
    readonly headers: IncomingHttpHeaders,
    readonly rawHeaders: string[],
    readonly socket: Socket,
  ) {
    super();
    this.session = stream.session;
    this.method = headers[':method'] ?? '';
    this.url = headers[':path'] ?? '';
    convertHeaders(headers, !stream.endAfterHeaders);
    // Errors close the stream, which ends its request.
    stream.on('error', ignore);
    // Node.js keeps a closed stream until both its sides have ended, and counts it against the limit of concurrent streams.
    // The client does not count it, so its next request would be refused.
    stream.on('aborted', () => stream.destroy());
    if (stream.endAfterHeaders) stream.resume();
    else this.expectBody();
  }

  get input(): Readable {
    return this.stream;
  }

  get output(): ServerHttp2Stream {
    return this.stream;
  }

  get isReceived(): boolean {
    const { stream } = this;
    if (stream.endAfterHeaders || stream.readableEnded) return true;
    return stream.readableLength === Number(this.headers['content-length']);
  }

  get hasResponded(): boolean {
    return this.stream.headersSent;
  }

  forwardedBody(): Readable {
    const { stream } = this;
    const body = new PassThrough();
    if (stream.endAfterHeaders) return body.end();
    if (stream.destroyed) return body.destroy();
    // A stream that is reset also emits `end`.
    stream.once('end', () => (stream.destroyed ? body.destroy() : body.end()));
    stream.once('close', () => body.writableEnded || body.destroy());
    return stream.pipe(body, { end: false });
  }

  send(status: number, head: Head, body: Buffer): void {
    this.respond({ ':status': status, ...head });
    if (!this.stream.writableEnded) this.stream.end(body);
  }

  refuseBody(status: number, head: Head, body: Buffer): void {
    this.send(status, head, body);
  }

  start(status: number, head: Head): void {
    const allowed = Object.entries(head).filter(([name]) => !connectionHeaders.has(name));
    this.respond({ ':status': status, ...Object.fromEntries(allowed) });
  }

  abort(): void {
    if (this.stream.destroyed) return this.onCancelled();
    // `close` would mark the response as complete before it resets the stream.
    this.stream.destroy(new Error('the response is aborted'));
  }

  /** Sends GOAWAY. Other requests on the connection continue. */
  retireConnection(): void {
    this.session?.close();
  }

  protected wasInterrupted(): boolean {
    return this.stream.aborted;
  }

  private respond(headers: Head & { ':status': number }): void {
    this.status = headers[':status'];
    if (this.stream.closed) this.onCancelled();
    else this.stream.respond(headers);
  }

  /** Sends GOAWAY if an unauthenticated client has reset the stream, against the Rapid Reset attack (CVE-2023-44487). */
  private onCancelled(): void {
    if (!this.isAuthenticated) this.retireConnection();
  }

  private expectBody(): void {
    const { stream } = this;
    if (this.headers.expect?.toLowerCase() === '100-continue' && !stream.closed) {
      stream.additionalHeaders({ ':status': 100 });
    }
    stream.on('end', () => {
      if (stream.closed) stream.destroy();
    });
    stream.on('finish', () => {
      // The response to HEAD has no body, so it finishes before it starts.
      if (stream.headersSent && !stream.readableEnded) this.discardBody();
    });
  }

  /** A body that nobody reads would keep the stream open after the response. */
  private discardBody(): void {
    const { stream } = this;
    const timer = setTimeout(() => stream.close(), lingerMs);
    stream.once('close', () => clearTimeout(timer));
    stream.unpipe().resume();
  }
}

function convertHeaders(headers: IncomingHttpHeaders, hasBody: boolean): void {
  const authority = headers[':authority'];
  if (authority !== undefined) headers.host = authority;
  if (hasBody && headers['content-length'] === undefined) headers['transfer-encoding'] = 'chunked';
  delete headers[':authority'];
  delete headers[':method'];
  delete headers[':path'];
  delete headers[':scheme'];
}

function ignore(): void {}
