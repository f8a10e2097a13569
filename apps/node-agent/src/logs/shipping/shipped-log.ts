import fs from 'node:fs/promises';
import path from 'node:path';
import { deflateRaw } from 'node:zlib';
import { promisify } from 'node:util';
import { type LogBatch, type LogSource } from '#bus/log-batches';
import { lengthOfCompleteLines, lengthOfEntries } from './complete-lines';
import { LogFiles } from './log-files';

const compress = promisify(deflateRaw);
const sourceFile = 'source.json';
/** How long to wait for the rest of a line, for example after a prompt. */
const openLineMs = 5_000;

/** The log of one container on its way to the log service. */
export class ShippedLog {
  /** Whether the container still exists. */
  private isPresent = true;
  /** Undefined until the service has said where to continue after a restart of the agent. */
  private position: number | undefined;
  /** When the last line was first seen without its end. */
  private openSince: number | undefined;

  private constructor(
    readonly source: LogSource,
    private readonly directory: string,
    private readonly files: LogFiles,
  ) {}

  static async create(directory: string, source: LogSource, now: number): Promise<ShippedLog> {
    await fs.mkdir(directory, { recursive: true, mode: 0o700 });
    await fs.writeFile(path.join(directory, `${sourceFile}.draft`), JSON.stringify(source));
    await fs.rename(path.join(directory, `${sourceFile}.draft`), path.join(directory, sourceFile));
    const log = new ShippedLog(source, directory, await LogFiles.open(directory, now));
    log.position = log.files.start;
    return log;
  }

  /** Continues with the files that an earlier agent has left. Undefined if it was just about to create the directory. */
  static async restore(directory: string, now: number): Promise<ShippedLog | undefined> {
    const text = await fs.readFile(path.join(directory, sourceFile), 'utf8').catch(() => undefined);
    if (text === undefined) return undefined;
    return new ShippedLog(JSON.parse(text) as LogSource, directory, await LogFiles.open(directory, now));
  }

  get isActive(): boolean {
    return this.isPresent;
  }

  /** Sets whether the container still exists. The files of one that was removed no longer grow. */
  async setActive(isActive: boolean): Promise<void> {
    if (this.isPresent && !isActive) await this.files.measure();
    this.isPresent = isActive;
  }

  /** Looks for new files of the runtime. */
  async follow(file: string): Promise<void> {
    await this.files.follow(file);
  }

  /** Space for lines that are not stored yet: rotated files, and all files of a container that was removed. */
  get keptBytes(): number {
    return this.isPresent ? this.files.rotatedBytes : this.files.bytes;
  }

  /** Deletes the oldest file of those in `keptBytes`. */
  async dropOldest(): Promise<void> {
    const next = await this.files.dropFirst();
    if (this.position !== undefined) this.position = Math.max(this.position, next);
  }

  /** The next lines, of at most `length` bytes. Undefined if there are none. */
  async next(length: number, monotonicMs: number): Promise<{ batch: LogBatch; bytes: number } | undefined> {
    const { source, position: from } = this;
    if (from === undefined) {
      const { start } = this.files;
      return { batch: { source, from: start, to: start, data: '' }, bytes: 0 };
    }
    const content = await this.files.read(from, length);
    const bytes = this.lengthToSend(content, length, monotonicMs);
    if (bytes === 0) return undefined;
    const data = await compress(content.subarray(0, bytes), { level: 1 });
    return { batch: { source, from, to: from + bytes, data: data.toString('base64') }, bytes };
  }

  /** Continues after the lines that the service has stored. */
  async continueAt(position: number): Promise<void> {
    this.position = Math.max(position, this.files.start);
    await this.files.release(this.position);
  }

  /** Deletes the files. */
  async remove(): Promise<void> {
    await fs.rm(this.directory, { recursive: true, force: true });
  }

  private lengthToSend(content: Buffer, limit: number, monotonicMs: number): number {
    const complete = lengthOfCompleteLines(content);
    if (complete > 0 || content.length === 0) {
      this.openSince = undefined;
      return complete;
    }
    this.openSince ??= monotonicMs;
    const isOverdue = !this.isActive || content.length >= limit || monotonicMs - this.openSince >= openLineMs;
    return isOverdue ? lengthOfEntries(content) : 0;
  }
}
