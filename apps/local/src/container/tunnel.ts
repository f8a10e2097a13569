import { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { asError } from '#machinery';

/** What one end offers. Arguments and results are JSON. */
export interface Services {
  readonly calls: Readonly<Record<string, (input: never) => unknown>>;
  /** Each gets a stream to the other end. If it throws, the stream ends with that error. */
  readonly streams: Readonly<Record<string, (channel: Duplex, input: never) => unknown>>;
}

interface Request {
  readonly kind: keyof Services;
  readonly name: string;
  readonly input: unknown;
}

const frames = { open: 0, data: 1, end: 2, reset: 3, credit: 4 } as const;
/** Type, channel, length of the payload. */
const HEADER_BYTES = 9;
/** How much a channel may send that its reader has not taken. */
const WINDOW_BYTES = 256 * 1024;
const NOTHING = Buffer.alloc(0);

/** The connection has ended. */
export class TunnelClosed extends Error {
  override readonly name = 'TunnelClosed';
}

/**
 * Calls and streams in both directions over one byte stream. Each stream has its own flow control, so a slow reader delays no
 * other. `node:http2` does not fit: only its client opens streams, and it ends the session when many are reset.
 */
export class Tunnel<Remote extends Services> {
  private readonly channels = new Map<number, Channel>();
  private nextId: number;
  private pending: Buffer = NOTHING;
  private isClosed = false;

  /** @param side differs between the two ends */
  constructor(
    side: 0 | 1,
    private readonly send: (bytes: Buffer) => void,
    private readonly services: Services,
  ) {
    this.nextId = side;
  }

  /** Rejects with the other end's error, which keeps its name and its fields, or with `TunnelClosed`. */
  async call<Name extends keyof Remote['calls'] & string>(
    name: Name,
    ...[input]: Parameters<Remote['calls'][Name]>
  ): Promise<Awaited<ReturnType<Remote['calls'][Name]>>> {
    const [result] = JSON.parse(await text(this.open({ kind: 'calls', name, input }).end())) as [unknown];
    return (result ?? undefined) as Awaited<ReturnType<Remote['calls'][Name]>>;
  }

  stream<Name extends keyof Remote['streams'] & string>(
    name: Name,
    input?: Parameters<Remote['streams'][Name]>[1],
  ): Duplex {
    return this.open({ kind: 'streams', name, input });
  }

  /** Takes the bytes that the other end has sent, in pieces of any size. */
  receive(bytes: Buffer): void {
    this.pending = this.pending.length === 0 ? bytes : Buffer.concat([this.pending, bytes]);
    while (this.pending.length >= HEADER_BYTES) {
      const frame = this.pending;
      const end = HEADER_BYTES + frame.readUInt32BE(5);
      if (frame.length < end) return;
      this.pending = frame.subarray(end);
      const [type, id, payload] = [frame.readUInt8(0), frame.readUInt32BE(1), frame.subarray(HEADER_BYTES, end)];
      if (type === frames.open) this.serve(this.add(id), JSON.parse(payload.toString()) as Request);
      else this.channels.get(id)?.receive(type, payload);
    }
  }

  close(): void {
    this.isClosed = true;
    for (const channel of this.channels.values()) channel.destroy(new TunnelClosed('the connection has ended'));
  }

  private open(request: Request): Duplex {
    const id = this.nextId;
    this.nextId = (id + 2) % 2 ** 32;
    const channel = this.add(id);
    if (this.isClosed) channel.destroy(new TunnelClosed('the connection has ended'));
    this.sendFrame(frames.open, id, Buffer.from(JSON.stringify(request)));
    return channel;
  }

  private add(id: number): Channel {
    const channel = new Channel((type, payload) => this.sendFrame(type, id, payload));
    this.channels.set(id, channel);
    // A channel may fail before its user has added a listener, who then finds the error in `errored`.
    return channel.on('error', () => undefined).once('close', () => this.channels.delete(id));
  }

  private serve(channel: Channel, { kind, name, input }: Request): void {
    const work = async (): Promise<void> => {
      if (kind === 'streams') {
        await this.services.streams[name]!(channel, input as never);
        return;
      }
      channel.resume().end(JSON.stringify([await this.services.calls[name]!(input as never)]));
    };
    work().catch((error: unknown) => channel.destroy(asError(error)));
  }

  private sendFrame(type: number, id: number, payload: Buffer): void {
    if (this.isClosed) return;
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    header.writeUInt32BE(payload.length, header.writeUInt32BE(id, header.writeUInt8(type)));
    this.send(Buffer.concat([header, payload]));
  }
}

class Channel extends Duplex {
  private credit = WINDOW_BYTES;
  /** Received bytes for which the other end has not got credit again. */
  private owed = 0;
  private blocked: (() => void) | undefined;
  private wasReset = false;

  constructor(private readonly send: (type: number, payload: Buffer) => void) {
    super();
  }

  receive(type: number, payload: Buffer): void {
    if (type === frames.data) {
      this.owed += payload.length;
      if (this.push(payload)) this._read();
    } else if (type === frames.end) {
      this.push(null);
    } else if (type === frames.credit) {
      const { blocked } = this;
      this.credit += Number(payload.toString());
      this.blocked = undefined;
      blocked?.();
    } else {
      this.wasReset = true;
      this.destroy(Object.assign(new Error('the stream was reset'), JSON.parse(payload.toString()) as object));
    }
  }

  override _read(): void {
    if (this.owed < WINDOW_BYTES / 4) return;
    const { owed } = this;
    this.owed = 0;
    this.send(frames.credit, Buffer.from(String(owed)));
  }

  override _write(chunk: Buffer, encoding: BufferEncoding, done: () => void): void {
    const part = chunk.subarray(0, this.credit);
    this.credit -= part.length;
    if (part.length < chunk.length) this.blocked = () => this._write(chunk.subarray(part.length), encoding, done);
    if (part.length > 0) this.send(frames.data, part);
    if (part.length === chunk.length) done();
  }

  override _final(done: () => void): void {
    this.send(frames.end, NOTHING);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (!this.wasReset && !(this.readableEnded && this.writableFinished))
      this.send(frames.reset, Buffer.from(JSON.stringify(error === null ? {} : fieldsOf(error))));
    done(error);
  }
}

function fieldsOf(error: Error): object {
  const plain = Object.entries(error).filter(([, value]) => typeof value !== 'object');
  return { ...Object.fromEntries(plain), name: error.name, message: error.message, stack: error.stack };
}

/** Copies in both directions. If one stream breaks, the other is destroyed with its error. */
export function splice(a: Duplex, b: Duplex): void {
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    from.on('error', (error) => to.destroy(error)).pipe(to);
    from.once('close', () => (from.readableEnded ? to.resume() : to.destroy()));
    if (from.destroyed) to.destroy(from.errored ?? undefined);
  }
}
