// The parts of DER (X.690) that certificates need. Loading and running an ASN.1 library would be a tenth of a new cluster's start.

export const Tag = {
  Boolean: 0x01,
  Integer: 0x02,
  BitString: 0x03,
  OctetString: 0x04,
  ObjectIdentifier: 0x06,
  Utf8String: 0x0c,
  PrintableString: 0x13,
  UtcTime: 0x17,
  GeneralizedTime: 0x18,
  Sequence: 0x30,
  Set: 0x31,
} as const;

/** The tag byte for ASN.1's `[number] IMPLICIT`, which replaces the tag of a primitive value. */
export function implicitTag(number: number): number {
  return 0x80 | number;
}

/** The tag byte for ASN.1's `[number] EXPLICIT`, which wraps a complete element. */
export function explicitTag(number: number): number {
  return 0xa0 | number;
}

export function element(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(contents);
  const digits = digitsOf(body.length, 256);
  const length = body.length < 0x80 ? digits : [0x80 | digits.length, ...digits];
  return Buffer.concat([Buffer.of(tag, ...length), body]);
}

export function sequence(...elements: readonly Uint8Array[]): Buffer {
  return element(Tag.Sequence, ...elements);
}

/** @param dotted such as `2.5.4.3` */
export function objectIdentifier(dotted: string): Buffer {
  const [first = 0, second = 0, ...others] = dotted.split('.').map(Number);
  // The top bit of a byte says that another digit of the same number follows.
  const encode = (number: number): number[] =>
    digitsOf(number, 128).map((digit, index, digits) => (index < digits.length - 1 ? 0x80 | digit : digit));
  return element(Tag.ObjectIdentifier, Buffer.from([40 * first + second, ...others].flatMap(encode)));
}

/** @param unusedBits how many of the last byte's low bits are not part of the string */
export function bitString(bytes: Uint8Array, unusedBits = 0): Buffer {
  return element(Tag.BitString, Buffer.of(unusedBits), bytes);
}

/** A list of named bits, which ends with the last bit that is set. @param flags not 0; the lowest bit becomes the string's first */
export function namedBits(flags: number): Buffer {
  const bits = digitsOf(flags, 2).reverse();
  const bytes = Buffer.alloc(Math.ceil(bits.length / 8));
  for (const [index, bit] of bits.entries()) bytes[index >> 3]! |= bit << (7 - (index % 8));
  return bitString(bytes, 8 * bytes.length - bits.length);
}

/** In whole seconds. Years from 1950 to 2049 have two digits (RFC 5280, 4.1.2.5). */
export function time(epochMs: number): Buffer {
  const date = new Date(epochMs);
  const text = date.toISOString().replace(/[-:T]|\.\d+/g, '');
  const hasShortYear = date.getUTCFullYear() >= 1950 && date.getUTCFullYear() < 2050;
  return hasShortYear
    ? element(Tag.UtcTime, Buffer.from(text.slice(2)))
    : element(Tag.GeneralizedTime, Buffer.from(text));
}

/** Reads the tag and length at an offset. @returns where the element's contents begin and end */
export function readHeader(der: Buffer, offset: number): { contents: number; end: number } {
  const first = der.readUInt8(offset + 1);
  if (first < 0x80) return { contents: offset + 2, end: offset + 2 + first };
  const bytes = first & 0x7f;
  const contents = offset + 2 + bytes;
  return { contents, end: contents + der.readUIntBE(offset + 2, bytes) };
}

/** The digits of a number in this base, with the most significant one first. */
function digitsOf(number: number, base: number): number[] {
  return number < base ? [number] : [...digitsOf(Math.floor(number / base), base), number % base];
}
