import { ByteReader } from './byte-reader';
import { type ByteWriter } from './byte-writer';
import { type Checksum } from './checksums';

/**
 * The unit of both file formats: length of the body (u32), type (u8), body, and a CRC (u32) of all these that continues
 * from the CRC of the frame before. The first frame of a batch differs: its body starts with a copy of the previous
 * CRC, and its own CRC starts from the salt alone, so that it can be found behind damaged data. Its presence means that
 * everything before it was durable when it was written.
 */
const HEAD_BYTES = 5;
const CRC_BYTES = 4;
export const FRAME_OVERHEAD_BYTES = HEAD_BYTES + 2 * CRC_BYTES;

/** Flag in the type of the first frame of a batch. */
const FIRST_OF_BATCH = 0x80;

/** The inputs of a frame's CRC besides its bytes. */
export interface Chain {
  /** The CRC of the previous frame; for the first frame the CRC of the file's header. */
  readonly crc: number;
  /** The CRC of the file's header, so that a frame of another file does not check. */
  readonly salt: number;
  readonly checksum: Checksum;
}

export interface Frame {
  readonly type: number;
  readonly isFirstOfBatch: boolean;
  readonly body: ByteReader;
  readonly crc: number;
  /** Offset after the frame. */
  readonly end: number;
}

/** @returns this frame's CRC */
export function appendFrame(
  writer: ByteWriter,
  frame: { readonly type: number; readonly isFirstOfBatch?: boolean; readonly after: Chain },
  writeBody: (writer: ByteWriter) => void,
): number {
  const { type, isFirstOfBatch = false, after } = frame;
  const start = writer.length;
  writer.u32(0);
  writer.u8(isFirstOfBatch ? type | FIRST_OF_BATCH : type);
  if (isFirstOfBatch) writer.u32(after.crc);
  writeBody(writer);
  writer.patchU32(writer.length - start - HEAD_BYTES, start);
  const crc = after.checksum(writer.view(start), 0, writer.length - start, seedOf(isFirstOfBatch, after));
  writer.u32(crc);
  return crc;
}

/** @returns undefined if there is no intact frame that continues the chain */
export function readFrame(data: Buffer, offset: number, after: Chain): Frame | undefined {
  const frame = readAnyFrame(data, offset, after);
  if (frame?.isFirstOfBatch && frame.body.u32() !== after.crc) return undefined;
  return frame;
}

/** Whether a batch starts at `offset`, regardless of what precedes it. */
export function isBatchStart(data: Buffer, offset: number, file: Pick<Chain, 'salt' | 'checksum'>): boolean {
  return (data[offset + 4]! & FIRST_OF_BATCH) !== 0 && readAnyFrame(data, offset, { ...file, crc: 0 }) !== undefined;
}

function readAnyFrame(data: Buffer, offset: number, after: Chain): Frame | undefined {
  if (offset + HEAD_BYTES + CRC_BYTES > data.length) return undefined;
  const bodyEnd = offset + HEAD_BYTES + data.readUInt32LE(offset);
  const end = bodyEnd + CRC_BYTES;
  if (end > data.length || bodyEnd === offset + HEAD_BYTES) return undefined;
  const type = data[offset + 4]!;
  const isFirstOfBatch = (type & FIRST_OF_BATCH) !== 0;
  if (isFirstOfBatch && bodyEnd < offset + HEAD_BYTES + CRC_BYTES) return undefined;
  const crc = after.checksum(data, offset, bodyEnd, seedOf(isFirstOfBatch, after));
  if (crc !== data.readUInt32LE(bodyEnd)) return undefined;
  const body = new ByteReader(data, offset + HEAD_BYTES, bodyEnd);
  return { type: type & ~FIRST_OF_BATCH, isFirstOfBatch, body, crc, end };
}

function seedOf(isFirstOfBatch: boolean, { crc, salt }: Chain): number {
  return isFirstOfBatch ? salt : (crc ^ salt) >>> 0;
}
