/**
 * The encoded form of many objects. Its parts are created one at a time in the same memory, so a part is only valid until the next one is
 * requested. That takes less time than new memory for the whole, and clients receive the first objects earlier.
 */
export interface EncodedParts extends Iterable<Buffer> {
  /** Total number of bytes. */
  readonly length: number;
}

/** About the size of a part. */
export const partBytes = 256 * 1024;

/** Joins many small buffers to parts. */
export function groupParts(buffers: readonly Buffer[]): EncodedParts {
  const length = buffers.reduce((sum, { length }) => sum + length, 0);
  return {
    length,
    *[Symbol.iterator]() {
      const part = Buffer.allocUnsafeSlow(Math.min(length, partBytes));
      let position = 0;
      for (const buffer of buffers) {
        if (position + buffer.length > part.length) {
          yield part.subarray(0, position);
          position = 0;
        }
        if (buffer.length > part.length) yield buffer;
        else position += buffer.copy(part, position);
      }
      yield part.subarray(0, position);
    },
  };
}

/** All parts in one buffer. */
export function joinParts(encoded: Buffer | EncodedParts): Buffer {
  if (Buffer.isBuffer(encoded)) return encoded;
  const all = Buffer.allocUnsafe(encoded.length);
  let position = 0;
  for (const part of encoded) position += part.copy(all, position);
  return all;
}
