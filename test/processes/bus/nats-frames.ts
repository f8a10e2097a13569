/** One protocol message on a NATS connection. */
export interface NatsFrame {
  readonly bytes: Buffer;
  /** Set for frames with a payload (`PUB`, `HPUB`, `MSG`, `HMSG`), absent for all others: `INFO`, `CONNECT`, `SUB`, `PING` … */
  readonly subject?: string;
}

const LINE_END = '\r\n';
/** The last number is the length of headers and payload (docs.nats.io, "Client Protocol"). */
const MESSAGE = /^H?(?:PUB|MSG) (\S+) .*?(\d+)$/i;

/** Splits the bytes of a NATS connection, in either direction, into frames. */
export class NatsFrames {
  private rest = Buffer.alloc(0);

  push(chunk: Buffer): NatsFrame[] {
    this.rest = Buffer.concat([this.rest, chunk]);
    const frames: NatsFrame[] = [];
    for (let start = 0; ;) {
      const frame = this.frameAt(start);
      if (frame === undefined) {
        this.rest = this.rest.subarray(start);
        return frames;
      }
      frames.push(frame);
      start += frame.bytes.length;
    }
  }

  /** The next frame; undefined if it is not complete yet. */
  private frameAt(start: number): NatsFrame | undefined {
    const lineEnd = this.rest.indexOf(LINE_END, start);
    if (lineEnd < 0) return undefined;
    const message = MESSAGE.exec(this.rest.toString('latin1', start, lineEnd));
    const payload = message === null ? 0 : Number(message[2]) + LINE_END.length;
    const end = lineEnd + LINE_END.length + payload;
    if (end > this.rest.length) return undefined;
    const bytes = this.rest.subarray(start, end);
    return message === null ? { bytes } : { bytes, subject: message[1] ?? '' };
  }
}
