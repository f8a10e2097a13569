/** Splits a stream into messages that each follow a prefix with their length. */
export class LengthPrefixedReader {
  private chunks: Buffer[] = [];
  private bytes = 0;

  /** @param readLength gets data that begins with a whole prefix; throws to refuse the message */
  constructor(
    private readonly prefixBytes: number,
    private readonly readLength: (prefix: Buffer) => number,
  ) {}

  /** All received bytes have been read. */
  get isEmpty(): boolean {
    return this.bytes === 0;
  }

  push(chunk: Buffer): void {
    this.chunks.push(chunk);
    this.bytes += chunk.length;
  }

  /** The next message, as a view of the pushed data. Undefined until all of it has arrived. */
  next(): Buffer | undefined {
    if (this.bytes < this.prefixBytes) return undefined;
    if (this.chunks[0]!.length < this.prefixBytes) this.join();
    const end = this.prefixBytes + this.readLength(this.chunks[0]!);
    if (this.bytes < end) return undefined;
    // Chunks are joined only when the whole message has arrived, so that each byte is copied once.
    const all = this.join();
    this.chunks = end === all.length ? [] : [all.subarray(end)];
    this.bytes -= end;
    return all.subarray(this.prefixBytes, end);
  }

  private join(): Buffer {
    if (this.chunks.length > 1) this.chunks = [Buffer.concat(this.chunks)];
    return this.chunks[0]!;
  }
}
