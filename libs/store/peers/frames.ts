import { LengthPrefixedReader } from '#machinery';

/** Each frame starts with its length, little-endian. An empty frame is a ping or the response to one. */
export const PREFIX_BYTES = 4;
export const EMPTY_FRAME = Buffer.alloc(PREFIX_BYTES);
/** A message has at most 1 MiB of entries, or a single entry as large as a request may be. */
export const MAX_FRAME_BYTES = 64 * 1024 * 1024;

/** Splits received data into frames. `next` throws RangeError if a frame is too long. */
export class FrameReader extends LengthPrefixedReader {
  constructor(maxBytes = MAX_FRAME_BYTES) {
    super(PREFIX_BYTES, (prefix) => {
      const length = prefix.readUInt32LE(0);
      if (length > maxBytes) throw new RangeError(`a frame of ${length} bytes exceeds the limit of ${maxBytes}`);
      return length;
    });
  }
}
