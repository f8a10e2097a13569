import { createWriteStream, openSync, renameSync, statSync, type WriteStream } from 'node:fs';

export interface RotatingLogOptions {
  /** The file is rotated before it exceeds this size. */
  readonly maxBytes: number;
  /** The number of rotated files to keep: `<path>.1` is the newest, then `<path>.2` and so on. */
  readonly keep: number;
  /** Called for the first error only. Lines that cannot be written are lost. */
  readonly onError: (error: Error) => void;
}

/** Renames `<path>` to `<path>.1`, `<path>.1` to `<path>.2` and so on, up to `<path>.<keep>`. Skips missing files. */
export function shiftLogs(path: string, keep: number): void {
  for (let age = keep - 1; age >= 0; age--) {
    const from = age === 0 ? path : `${path}.${age}`;
    if (statSync(from, { throwIfNoEntry: false }) !== undefined) renameSync(from, `${path}.${age + 1}`);
  }
}

/** A log file with rotation. Never splits a line over two files, and appends to an existing file. */
export class RotatingLog {
  private stream: WriteStream | undefined;
  private size: number;
  private hasFailed = false;
  private readonly ending = new Set<Promise<void>>();

  constructor(
    private readonly path: string,
    private readonly options: RotatingLogOptions,
  ) {
    this.size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    this.stream = this.open();
  }

  write(line: string): void {
    const bytes = Buffer.byteLength(line);
    if (this.size > 0 && this.size + bytes > this.options.maxBytes) this.rotate();
    this.size += bytes;
    if (this.stream?.destroyed === false) this.stream.write(line);
  }

  /** Resolves when all lines are written. */
  async end(): Promise<void> {
    this.close(this.stream);
    await Promise.all(this.ending);
  }

  private rotate(): void {
    // Buffered lines still go to the rotated file, because its descriptor stays valid after the rename.
    this.close(this.stream);
    try {
      shiftLogs(this.path, this.options.keep);
    } catch (error) {
      this.fail(error as Error);
    }
    this.size = 0;
    this.stream = this.open();
  }

  /** Opens the file synchronously, so that it exists when the next rotation renames it. */
  private open(): WriteStream | undefined {
    try {
      const stream = createWriteStream(this.path, { fd: openSync(this.path, 'a', 0o600) });
      stream.on('error', (error) => this.fail(error));
      return stream;
    } catch (error) {
      this.fail(error as Error);
      return undefined;
    }
  }

  private close(stream: WriteStream | undefined): void {
    const closed = new Promise<void>((resolve) => {
      if (stream === undefined || stream.destroyed) return resolve();
      stream.once('close', () => resolve());
      stream.end();
    }).finally(() => this.ending.delete(closed));
    this.ending.add(closed);
  }

  private fail(error: Error): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    this.options.onError(error);
  }
}
