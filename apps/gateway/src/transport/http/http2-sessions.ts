import { METHODS } from 'node:http';
import {
  constants,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import { type Socket } from 'node:net';
import { type Clock, type Timer } from '#machinery';
import { type Exchange } from './exchange';
import { Http2Exchange } from './http2-exchange';
import { headersMs, idleMs, lingerMs } from './server-limits';

/** As upstream. Go clients open another connection for more requests. */
export const maximumStreams = 100;
/** Upstream's window of a stream, and its largest frame. Nearly all objects fit into it. */
const windowBytes = 256 * 1024;
/** A longer header would make nghttp2 close the connection. Clients that know the limit fail only that request. */
const maximumHeaderBytes = 64 * 1024;
/**
 * The token bucket for cancelled requests. It is smaller than nghttp2's, which has 1,000 tokens, and then sends GOAWAY with
 * INTERNAL_ERROR without telling this process.
 */
const cancellations = { burst: 800, perSecond: 33 };
/** The methods that the HTTP/1.1 server passes on. */
const methods = new Set(METHODS.filter((method) => method !== 'CONNECT'));

/** Serves HTTP/2 on TLS connections that have negotiated it. */
export class Http2Sessions {
  private readonly sessions = new Set<Session>();
  private readonly server = createServer({
    // In megabytes, so in effect none. Beyond it Node.js would refuse all requests of a client that reads one response slowly.
    // Seats and the backlog of watches bound that memory.
    maxSessionMemory: 1_000_000,
    // Node's limit for HTTP/1.1. Each impersonated group is a header.
    maxHeaderListPairs: 2000,
    settings: {
      maxConcurrentStreams: maximumStreams,
      initialWindowSize: windowBytes,
      maxFrameSize: windowBytes,
      maxHeaderListSize: maximumHeaderBytes,
    },
  });

  constructor(
    private readonly clock: Clock,
    private readonly onRequest: (exchange: Exchange) => void,
    private readonly onTooManyCancellations: (socket: Socket) => void,
  ) {}

  serve(socket: Socket): void {
    this.server.once('session', (session) => this.accept(session, socket));
    // Emits `session` before it returns.
    this.server.emit('connection', socket);
  }

  /** Sends GOAWAY to all clients. Each connection closes after its current requests. */
  retire(): void {
    for (const session of this.sessions) session.retire();
  }

  private accept(session: ServerHttp2Session, socket: Socket): void {
    const tracked = new Session(session, socket, this.clock, this.onTooManyCancellations);
    this.sessions.add(tracked);
    socket.once('close', () => this.sessions.delete(tracked));
    session.setLocalWindowSize(maximumStreams * windowBytes);
    session.on(
      'stream',
      (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _flags: number, rawHeaders: string[]) => {
        // The stream was reset, or its connection failed, between the arrival of its headers and this event.
        if (stream.destroyed) {
          stream.on('error', () => undefined);
          return tracked.countCancellation();
        }
        tracked.count(stream);
        const exchange = new Http2Exchange(stream, headers, rawHeaders, socket);
        if (methods.has(exchange.method)) this.onRequest(exchange);
        else exchange.send(400, { 'content-type': 'text/plain; charset=utf-8' }, Buffer.from('400 Bad Request'));
      },
    );
  }
}

/** Closes a connection that has no requests, or too many cancelled ones. Pings do not keep it open. */
class Session {
  private streams = 0;
  /** On the monotonic clock. It applies while there are no streams. */
  private deadline = 0;
  /** Cancellations that have not been paid off at `cancellations.perSecond`, as of `at`. */
  private cancelled = { count: 0, at: 0 };
  private timer: Timer | undefined;

  constructor(
    private readonly session: ServerHttp2Session,
    private readonly socket: Socket,
    private readonly clock: Clock,
    private readonly onTooManyCancellations: (socket: Socket) => void,
  ) {
    this.expireIn(headersMs);
    socket.once('close', () => this.timer?.cancel());
    session.once('close', () => this.expireIn(lingerMs));
  }

  count(stream: ServerHttp2Stream): void {
    this.streams++;
    stream.on('close', () => this.onStreamClosed(stream));
  }

  countCancellation(): void {
    if (this.session.closed || this.session.destroyed) return;
    const at = this.clock.monotonic();
    const paidOff = ((at - this.cancelled.at) / 1000) * cancellations.perSecond;
    this.cancelled = { count: Math.max(0, this.cancelled.count - paidOff) + 1, at };
    if (this.cancelled.count <= cancellations.burst) return;
    this.onTooManyCancellations(this.socket);
    this.retire();
  }

  retire(): void {
    this.session.close();
  }

  /** Only moves the deadline, which is cheaper than a timer for each request. */
  private onStreamClosed({ aborted, rstCode }: ServerHttp2Stream): void {
    if (aborted || rstCode === constants.NGHTTP2_CANCEL) this.countCancellation();
    this.streams--;
    if (!this.session.destroyed) this.deadline = this.clock.monotonic() + idleMs;
  }

  private expireIn(ms: number): void {
    if (this.socket.destroyed) return;
    this.deadline = this.clock.monotonic() + ms;
    this.timer?.cancel();
    this.timer = this.clock.setTimer(ms, () => this.check());
  }

  private check(): void {
    const leftMs = this.streams > 0 ? idleMs : this.deadline - this.clock.monotonic();
    if (leftMs > 0) return this.expireIn(leftMs);
    // Node.js would wait for the client to close its side.
    if (this.session.closed || this.session.destroyed) return void this.socket.destroy();
    this.retire();
    this.expireIn(lingerMs);
  }
}
