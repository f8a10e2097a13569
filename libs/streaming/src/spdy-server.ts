import { type Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { type ChunkList, type SpdyConnection } from 'spdy-transport';

/** Bytes of outgoing frames that may wait for the socket. */
const maximumBacklog = 256 * 1024;
/** spdy-transport has no event for an empty queue. */
const flushPollMs = 5;
/** Kubernetes clients send a few short headers. Compressed ones can grow a thousandfold. */
const maximumControlBytes = 8 * 1024;

/** Starts a SPDY/3.1 server on a socket. It reads nothing before `start`, so add listeners first. */
export async function spdyServer(socket: Duplex): Promise<SpdyConnection> {
  // Loaded on demand: only old clients and port forwarding need it.
  const { default: spdy } = await import('spdy-transport');
  const connection = spdy.connection.create(socket, { protocol: 'spdy', isServer: true });
  acceptKubernetesClients(connection);
  applyBackpressure(connection);
  repairSplitReads(connection);
  limitControlFrames(connection);
  return connection;
}

/**
 * Kubernetes clients use moby/spdystream, which deviates from SPDY in two ways. It opens streams without `:method` and `:path`,
 * for which spdy-transport would close the connection: they are added to the parsed headers. And it never sends WINDOW_UPDATE, so
 * spdy-transport would stop sending after 64 KiB: the send windows are made infinite, which leaves TCP's back-pressure. The
 * library has no options for either.
 */
function acceptKubernetesClients({ _spdyState: { parser, streamWindow, window } }: SpdyConnection): void {
  for (const { send } of [streamWindow, window])
    Object.assign(send, { current: Infinity, max: Infinity, limit: Infinity });
  const parse = parser.parseKVs.bind(parser);
  parser.parseKVs = (body, done) =>
    parse(body, (error, headers) => done(error, { ':method': 'POST', ':path': '/', ...headers }));
}

/**
 * spdy-transport relies on the send windows, and accepts writes however slow the socket is. Without windows a download would
 * fill the memory, and delay all other streams. Data frames therefore wait until the socket reads again.
 */
function applyBackpressure({ _spdyState: { framer } }: SpdyConnection): void {
  const tick = framer.tick.bind(framer);
  framer.tick = () => (framer.readableLength < maximumBacklog ? tick() : framer.tickSync());
}

/**
 * The parser reads through the package obuf, which throws or returns a wrong value for some reads that span two chunks. Where TCP or
 * zlib ends a chunk is chance. Nothing else here uses that package, so its methods are replaced.
 */
function repairSplitReads({ _spdyState: { parser } }: SpdyConnection): void {
  Object.assign(Object.getPrototypeOf(parser.buffer) as object, readers);
}

const readers: ThisType<ChunkList> & Readonly<Record<string, (length: number) => number | Buffer>> = {
  take(length) {
    const bytes = Buffer.alloc(length);
    this.copy(bytes, 0, 0, length);
    this.skip(length);
    return bytes;
  },
  readUInt16BE() {
    return this.take(2).readUInt16BE();
  },
  readUInt24BE() {
    return this.take(3).readUIntBE(0, 3);
  },
  readUInt32BE() {
    return this.take(4).readUInt32BE();
  },
  readInt32BE() {
    return this.take(4).readInt32BE();
  },
};

/** The library would buffer control frames of 16 MiB, and inflate them without limit. */
function limitControlFrames({ _spdyState: { parser } }: SpdyConnection): void {
  const parse = parser.onFrameHead.bind(parser);
  parser.onFrameHead = (head, done) =>
    parse(head, (error) => {
      const isTooLong = !parser.partial && parser.waiting > maximumControlBytes;
      done(isTooLong ? new Error(`SPDY control frame too long: limit is ${maximumControlBytes} bytes`) : error);
    });
}

/** Resolves when all frames that were written so far have been passed to the socket, or when that has closed. */
export async function framesSent({ _spdyState: { framer } }: SpdyConnection, socket: Duplex): Promise<void> {
  // The reply to a new stream is queued only after zlib has compressed its headers, on another thread.
  const isSending = (): boolean => framer.compress.locked || framer.count > 0 || framer.readableLength > 0;
  while (!socket.destroyed && isSending()) await delay(flushPollMs);
}
