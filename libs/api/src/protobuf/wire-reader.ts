/** The message is malformed. */
export class ProtobufError extends Error {
  override readonly name = 'ProtobufError';
}

export type WireValue =
  /** A signed integer of 64 bits: a bigint if it is beyond 2^53. */
  | { readonly type: 'varint'; readonly value: number | bigint }
  | { readonly type: 'bytes'; readonly value: Buffer }
  | { readonly type: 'fixed'; readonly value: Buffer };

export interface WireField {
  readonly number: number;
  readonly value: WireValue;
}

const MAX_VARINT_BYTES = 10;
const START_GROUP = 3;
const END_GROUP = 4;

/**
 * The fields of a message, in order (https://protobuf.dev/programming-guides/encoding). Groups, which no current message has, are
 * skipped. Throws `ProtobufError` on malformed input.
 */
export function* readFields(message: Buffer): Generator<WireField> {
  const reader = new WireReader(message);
  let openGroups = 0;
  while (!reader.isAtEnd()) {
    const tag = Number(reader.varint());
    const [number, wireType] = [Math.floor(tag / 8), tag & 7];
    if (number <= 0) throw new ProtobufError(`proto: illegal tag ${number} (wire type ${wireType})`);
    if (wireType === START_GROUP) openGroups++;
    else if (wireType === END_GROUP) {
      if (--openGroups < 0) throw new ProtobufError('proto: unexpected end of group');
    } else {
      const value = reader.value(wireType);
      if (openGroups === 0) yield { number, value };
    }
  }
  if (openGroups > 0) throw new ProtobufError('unexpected EOF');
}

/** The elements of a packed list: repeated integers may stand in one field without tags. */
export function* readPackedIntegers(bytes: Buffer): Generator<number | bigint> {
  const reader = new WireReader(bytes);
  while (!reader.isAtEnd()) yield reader.varint();
}

class WireReader {
  private offset = 0;

  constructor(private readonly message: Buffer) {}

  isAtEnd(): boolean {
    return this.offset >= this.message.length;
  }

  value(wireType: number): WireValue {
    switch (wireType) {
      case 0:
        return { type: 'varint', value: this.varint() };
      case 1:
        return { type: 'fixed', value: this.take(8) };
      case 2:
        return { type: 'bytes', value: this.take(Number(this.varint())) };
      case 5:
        return { type: 'fixed', value: this.take(4) };
      default:
        throw new ProtobufError(`proto: illegal wireType ${wireType}`);
    }
  }

  varint(): number | bigint {
    const start = this.offset;
    let value = 0;
    // Seven bytes hold 49 bits, which a double can add up exactly.
    for (let factor = 1; this.offset < start + 7; factor *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    return this.longVarint(BigInt(value));
  }

  private longVarint(low: bigint): number | bigint {
    let value = low;
    for (let index = 7; index < MAX_VARINT_BYTES; index++) {
      const byte = this.byte();
      value |= BigInt(byte & 0x7f) << BigInt(7 * index);
      if (byte >= 0x80) continue;
      const signed = BigInt.asIntN(64, value);
      return Number.isSafeInteger(Number(signed)) ? Number(signed) : signed;
    }
    throw new ProtobufError('proto: integer overflow');
  }

  private byte(): number {
    const byte = this.message[this.offset++];
    if (byte === undefined) throw new ProtobufError('unexpected EOF');
    return byte;
  }

  private take(length: number): Buffer {
    if (length < 0) throw new ProtobufError('proto: negative length found during unmarshaling');
    if (length > this.message.length - this.offset) throw new ProtobufError('unexpected EOF');
    this.offset += length;
    return this.message.subarray(this.offset - length, this.offset);
  }
}
