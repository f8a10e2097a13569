/** The archive is damaged or has an unsupported format. */
export class TarError extends Error {
  override readonly name = 'TarError';
}

/** The fields of a header block (POSIX.1-2017 pax, "ustar Interchange Format") or of GNU tar's variant. */
export interface RawHeader {
  /** Each character is a byte (latin1), because names in archives have no defined encoding. */
  readonly name: string;
  readonly linkName: string;
  readonly type: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly size: number;
  readonly mtime: number;
  readonly major: number;
  readonly minor: number;
  /**
   * For sparse files in GNU's old format: the beginning of the map, whether more blocks of it follow, and the size of the file.
   */
  readonly sparse?: { readonly map: readonly number[]; readonly hasMore: boolean; readonly realSize: number };
}

export const blockSize = 512;

/** Parses a header block. Undefined for a block of zeros, which marks the end of the archive. */
export function parseHeader(block: Buffer): RawHeader | undefined {
  if (block.every((byte) => byte === 0)) return undefined;
  if (!hasChecksum(block)) throw new TarError('a header has a wrong checksum');
  const magic = text(block, 257, 6);
  const isGnu = block.toString('latin1', 257, 265) === 'ustar  \0';
  const prefix = magic === 'ustar' && !isGnu ? text(block, 345, 155) : '';
  const name = text(block, 0, 100);
  const type = String.fromCharCode(block[156] ?? 0);
  return {
    name: prefix === '' ? name : `${prefix}/${name}`,
    linkName: text(block, 157, 100),
    type,
    mode: number(block, 100, 8) & 0o7777,
    uid: number(block, 108, 8),
    gid: number(block, 116, 8),
    size: number(block, 124, 12),
    mtime: number(block, 136, 12),
    ...(type === '3' || type === '4'
      ? { major: number(block, 329, 8), minor: number(block, 337, 8) }
      : { major: 0, minor: 0 }),
    ...(type === 'S' && isGnu
      ? { sparse: { map: sparseMap(block, 386, 4), hasMore: block[482] !== 0, realSize: number(block, 483, 12) } }
      : {}),
  };
}

/** Parses an additional block of the map in GNU's old format. */
export function parseSparseBlock(block: Buffer): { readonly map: readonly number[]; readonly hasMore: boolean } {
  return { map: sparseMap(block, 0, 21), hasMore: block[504] !== 0 };
}

/** Reads pairs of offset and length. */
function sparseMap(block: Buffer, offset: number, count: number): number[] {
  const map: number[] = [];
  for (let at = offset; at < offset + count * 24 && block[at] !== 0; at += 24) {
    map.push(number(block, at, 12), number(block, at + 12, 12));
  }
  return map;
}

/** Verifies the sum of all bytes, with the bytes of the checksum as spaces. Some old programs summed signed bytes. */
function hasChecksum(block: Buffer): boolean {
  const expected = number(block, 148, 8);
  let unsigned = 8 * 32;
  let signed = 8 * 32;
  for (let at = 0; at < blockSize; at++) {
    if (at >= 148 && at < 156) continue;
    unsigned += block[at] ?? 0;
    signed += block.readInt8(at);
  }
  return expected === unsigned || expected === signed;
}

function text(block: Buffer, offset: number, length: number): string {
  const field = block.subarray(offset, offset + length);
  const end = field.indexOf(0);
  return field.toString('latin1', 0, end < 0 ? length : end);
}

/** Parses octal digits or, if the first bit is set, GNU's binary format: big endian, in two's complement. */
function number(block: Buffer, offset: number, length: number): number {
  const first = block[offset] ?? 0;
  if ((first & 0x80) !== 0) {
    let value = BigInt.asIntN(7, BigInt(first & 0x7f));
    for (let at = offset + 1; at < offset + length; at++) value = (value << 8n) | BigInt(block[at] ?? 0);
    return safe(Number(value));
  }
  const digits = text(block, offset, length).trim();
  if (digits === '') return 0;
  if (!/^[0-7]+$/.test(digits)) throw new TarError('a header has an invalid number');
  return safe(Number.parseInt(digits, 8));
}

function safe(value: number): number {
  if (!Number.isSafeInteger(value)) throw new TarError('a number in a header is too large');
  return value;
}
