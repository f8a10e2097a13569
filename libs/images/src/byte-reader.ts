/** Reads a stream of chunks in pieces of the caller's choice. Buffers at most one chunk of the source. */
export class ByteReader {
  private readonly chunks: AsyncIterator<Buffer>;
  private rest: Buffer = Buffer.alloc(0);

  /** @param truncated makes the error for a source that ends in the middle of a piece */
  constructor(
    source: AsyncIterable<Buffer>,
    private readonly truncated: () => Error,
  ) {
    this.chunks = source[Symbol.asyncIterator]();
  }

  /** Exactly `length` bytes; undefined at the end of the source. */
  async read(length: number): Promise<Buffer | undefined> {
    if (this.rest.length >= length) return this.take(length);
    const parts: Buffer[] = [];
    let missing = length;
    while (missing > 0) {
      const part = await this.some(missing);
      if (part === undefined) {
        if (missing === length) return undefined;
        throw this.truncated();
      }
      parts.push(part);
      missing -= part.length;
    }
    return Buffer.concat(parts, length);
  }

  /** Between one and `most` bytes; undefined at the end of the source. */
  async some(most: number): Promise<Buffer | undefined> {
    while (this.rest.length === 0) {
      const next = await this.chunks.next();
      if (next.done === true) return undefined;
      this.rest = next.value;
    }
    return this.take(Math.min(most, this.rest.length));
  }

  async skip(length: number): Promise<void> {
    for (let missing = length; missing > 0;) {
      const part = await this.some(missing);
      if (part === undefined) throw this.truncated();
      missing -= part.length;
    }
  }

  /** Reads the source to its end, so that a hash over it is complete. */
  async drain(): Promise<void> {
    while ((await this.some(Number.MAX_SAFE_INTEGER)) !== undefined);
  }

  /** Closes the source, which need not have ended. */
  async close(): Promise<void> {
    await this.chunks.return?.();
  }

  private take(length: number): Buffer {
    const taken = this.rest.subarray(0, length);
    this.rest = this.rest.subarray(length);
    return taken;
  }
}
