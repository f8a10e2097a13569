import { LengthPrefixedReader } from '#machinery';

const PREFIX = 2;

/** Adds the two-byte length that precedes a message over TCP (RFC 1035, 4.2.2). */
export function frame(message: Buffer): Buffer {
  const length = Buffer.alloc(PREFIX);
  length.writeUInt16BE(message.length, 0);
  return Buffer.concat([length, message]);
}

/**
 * Splits a stream into messages. Buffers at most one incomplete message, and copies its fragments once, however small they are.
 */
export class FrameReader {
  private readonly reader = new LengthPrefixedReader(PREFIX, (prefix) => prefix.readUInt16BE(0));

  push(data: Buffer): Buffer[] {
    this.reader.push(data);
    const messages: Buffer[] = [];
    for (let message = this.reader.next(); message !== undefined; message = this.reader.next()) messages.push(message);
    return messages;
  }
}
