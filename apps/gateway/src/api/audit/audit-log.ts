import { type FileHandle, mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { type AuditLogOptions } from '../../config';

/** Where the log writes: a file, or standard output. */
interface Output {
  write(text: string): Promise<void>;
  close(): Promise<void>;
}

/** Bytes that wait to be written. New requests wait while there are more. */
const MAX_WAITING = 16 << 20;
/** Events are written in pieces of about this size. */
const MAX_WRITE = 1 << 20;
const DAY_MS = 86_400_000;

const standardOutput: Output = {
  write: (text) =>
    new Promise((resolve, reject) => process.stdout.write(text, (error) => (error ? reject(error) : resolve()))),
  close: () => Promise.resolve(),
};

/**
 * The file of the audit log, one event a line. Writes in the order of the calls, and rotates like upstream: the old file gets the time
 * in its name.
 */
export class AuditLog {
  private waiting: string[] = [];
  private waitingBytes = 0;
  private writing: Promise<void> | undefined;
  private output: Output | undefined;
  private size = 0;
  private isFailing = false;

  private constructor(
    private readonly options: AuditLogOptions,
    private readonly clock: Clock,
    private readonly logger: Logger,
    private readonly onLost: (events: number) => void,
  ) {}

  /** Rejects if the file cannot be written. Calls `onLost` with the number of events that could not be written. */
  static async open(
    options: AuditLogOptions,
    clock: Clock,
    logger: Logger,
    onLost: (events: number) => void,
  ): Promise<AuditLog> {
    const log = new AuditLog(options, clock, logger, onLost);
    if (options.path !== '-') await mkdir(dirname(options.path), { recursive: true, mode: 0o700 });
    log.output = await log.openOutput();
    return log;
  }

  append(line: string): void {
    this.waiting.push(line);
    this.waitingBytes += line.length;
    this.writing ??= this.writeAll();
  }

  /** Resolves when there is room for more events; undefined if there is. */
  room(): Promise<void> | undefined {
    return this.waitingBytes < MAX_WAITING ? undefined : this.writing?.then(() => this.room());
  }

  /** Resolves when all events are written. */
  async close(): Promise<void> {
    while (this.writing !== undefined) await this.writing;
    await this.output?.close();
  }

  private async writeAll(): Promise<void> {
    while (this.waiting.length > 0) {
      let bytes = 0;
      const next = this.waiting.findIndex((line) => (bytes += line.length) > MAX_WRITE);
      const lines = this.waiting.splice(0, next < 0 ? this.waiting.length : Math.max(next, 1));
      const text = `${lines.join('\n')}\n`;
      try {
        await this.write(text);
        this.isFailing = false;
      } catch (error) {
        this.onLost(lines.length);
        if (!this.isFailing) this.logger.error({ err: error }, 'cannot write the audit log; events are lost');
        this.isFailing = true;
        // The next events get a new file, in case somebody has removed the directory or has made room.
        await this.output?.close().catch(() => undefined);
        this.output = undefined;
      }
      this.waitingBytes -= lines.reduce((sum, { length }) => sum + length, 0);
    }
    this.writing = undefined;
  }

  private async write(text: string): Promise<void> {
    const { path, maxBytes } = this.options;
    const bytes = Buffer.byteLength(text);
    if (path !== '-' && maxBytes > 0 && this.size > 0 && this.size + bytes > maxBytes) await this.rotate();
    this.output ??= await this.openOutput();
    await this.output.write(text);
    this.size += bytes;
  }

  private async openOutput(): Promise<Output> {
    if (this.options.path === '-') return standardOutput;
    const file: FileHandle = await open(this.options.path, 'a', 0o600);
    this.size = (await file.stat()).size;
    return { write: (text) => file.appendFile(text), close: () => file.close() };
  }

  private async rotate(): Promise<void> {
    const { path } = this.options;
    await this.output?.close();
    this.output = undefined;
    const time = new Date(this.clock.now()).toISOString().slice(0, -1).replaceAll(':', '-');
    await rename(path, join(dirname(path), `${this.stem}-${time}${extname(path)}`));
    await this.removeOld();
  }

  private get stem(): string {
    return basename(this.options.path, extname(this.options.path));
  }

  /** Removes rotated files that are too old or too many. */
  private async removeOld(): Promise<void> {
    const { path, maxAgeDays, maxBackups } = this.options;
    const oldest = maxAgeDays === 0 ? 0 : this.clock.now() - maxAgeDays * DAY_MS;
    const rotated = (await readdir(dirname(path)))
      .map((name) => ({ name, time: this.timeOf(name) }))
      .filter(({ time }) => !Number.isNaN(time))
      .sort((a, b) => b.time - a.time);
    for (const [index, { name, time }] of rotated.entries()) {
      if (time < oldest || (maxBackups > 0 && index >= maxBackups))
        await rm(join(dirname(path), name), { force: true });
    }
  }

  /** When a file was rotated; NaN for other files. */
  private timeOf(name: string): number {
    const extension = extname(this.options.path);
    if (!name.startsWith(`${this.stem}-`) || !name.endsWith(extension)) return NaN;
    const time = name.slice(this.stem.length + 1, name.length - extension.length);
    const parts = /^(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d\.\d{3})$/.exec(time);
    return parts === null ? NaN : Date.parse(`${parts[1]}:${parts[2]}:${parts[3]}Z`);
  }
}
