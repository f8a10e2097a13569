/** Strings up to this length are copied faster without a call into Node's native code. */
const shortText = 48;
const two32 = 2 ** 32;
const initialSize = 16 * 1024;
const maximumKept = 256 * 1024;

/**
 * Writes a Protobuf message from its end to its beginning. The length of a nested message, which stands before its content, is then
 * known when it is written. Fields therefore have to be written in descending order.
 */
export class ReverseWriter {
  private buffer = Buffer.allocUnsafeSlow(initialSize);
  /** The first written byte. */
  private start = this.buffer.length;

  /** The number of bytes written so far. */
  get size(): number {
    return this.buffer.length - this.start;
  }

  /** A copy of everything written. It shares its memory with nothing else. */
  copy(): Buffer {
    const result = Buffer.allocUnsafeSlow(this.size);
    this.buffer.copy(result, 0, this.start);
    return result;
  }

  /** Starts anew. Does not keep the memory of exceptionally large messages. */
  reset(): void {
    if (this.buffer.length > maximumKept) this.buffer = Buffer.allocUnsafeSlow(initialSize);
    this.start = this.buffer.length;
  }

  byte(value: number): void {
    if (this.start === 0) this.grow(1);
    this.buffer[--this.start] = value;
  }

  /** Writes an integer of 64 bits as a varint. Negative ones take ten bytes. */
  varint(value: number | bigint): void {
    if (typeof value === 'bigint' || value < 0) return this.longVarint(BigInt.asUintN(64, BigInt(value)));
    if (value < 0x80) return this.byte(value);
    let length = 1;
    for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 128)) length++;
    let position = this.reserve(length);
    let rest = value;
    for (; rest >= two32; rest = Math.floor(rest / 128)) this.buffer[position++] = (rest % 128) | 0x80;
    for (; rest >= 0x80; rest >>>= 7) this.buffer[position++] = (rest & 0x7f) | 0x80;
    this.buffer[position] = rest;
  }

  private longVarint(value: bigint): void {
    const bytes: number[] = [];
    let rest = value;
    for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
    bytes.push(Number(rest));
    this.raw(bytes);
  }

  double(value: number): void {
    const position = this.reserve(8);
    this.buffer.writeDoubleLE(value, position);
  }

  /** Writes bytes without their length. */
  raw(bytes: ArrayLike<number>): void {
    const position = this.reserve(bytes.length);
    this.buffer.set(bytes, position);
  }

  /** Writes a string with its length. */
  text(value: string): void {
    const { length } = value;
    if (length <= shortText) {
      if (this.start < length) this.grow(length);
      let position = this.start;
      let index = length;
      while (index > 0) {
        const code = value.charCodeAt(--index);
        if (code > 0x7f) return this.longText(value);
        this.buffer[--position] = code;
      }
      this.start = position;
      this.varint(length);
    } else this.longText(value);
  }

  private longText(value: string): void {
    const length = Buffer.byteLength(value);
    const position = this.reserve(length);
    this.buffer.write(value, position, length === value.length ? 'latin1' : 'utf8');
    this.varint(length);
  }

  /** May replace `buffer`, so call it before reading that field. */
  private reserve(length: number): number {
    if (this.start < length) this.grow(length);
    return (this.start -= length);
  }

  private grow(length: number): void {
    const { size } = this;
    const larger = Buffer.allocUnsafeSlow(Math.max(this.buffer.length * 2, size + length));
    this.buffer.copy(larger, larger.length - size, this.start);
    this.buffer = larger;
    this.start = larger.length - size;
  }
}
