import { once } from 'node:events';
import { open, type FileHandle } from 'node:fs/promises';
import { type Writable } from 'node:stream';
import { type Clock, delay } from '#machinery';
import { ignoreMissing, inodeOf } from '#host';
import { type LogOptions } from '../container-runtime';
import { olderLogs } from './log-rotation';

interface Entry {
  /** RFC 3339 with nanoseconds, in UTC. */
  readonly time: string;
  readonly stream: 'stdout' | 'stderr';
  /** Ends with a newline unless the line continues in the next entry. */
  readonly text: Buffer;
}

const pollMs = 50;
const chunkBytes = 64 * 1024;
const newline = 10;

export interface LogSource {
  readonly file: string;
  readonly clock: Clock;
  /** Whether the log has been written to its end. */
  readonly isComplete: () => Promise<boolean>;
}

/** Copies a container's log, which is in CRI's format. Joins the entries of a partial line, with the timestamp of the first. */
export async function copyLog(
  source: LogSource,
  options: LogOptions,
  outputs: { readonly stdout: Writable; readonly stderr: Writable },
  signal?: AbortSignal,
): Promise<void> {
  if (isAborted(signal) || options.limitBytes === 0) return;
  // Without `follow`, only these files are read. A reader would never catch up with a container that floods its log.
  const files = await filesAfter(source.file, undefined);
  // The container may write more lines after they were counted.
  let linesLeft = options.follow ? Infinity : (options.tailLines ?? Infinity);
  let budget = options.limitBytes ?? Infinity;
  const isOpen = { stdout: false, stderr: false };
  try {
    let toSkip =
      options.tailLines === undefined ? 0 : (await countLines(linesIn(files, signal), options)) - options.tailLines;
    if (options.follow) for (const file of files.splice(0)) await file.close();
    const lines = options.follow ? followLines(source, signal) : linesIn(files, signal);
    for await (const { time, stream, text } of selected(lines, options)) {
      const isContinued = isOpen[stream];
      const endsLine = text[text.length - 1] === newline;
      isOpen[stream] = !endsLine;
      if (toSkip > 0) {
        if (endsLine) toSkip--;
        continue;
      }
      if (endsLine && linesLeft-- === 0) return;
      const whole = options.timestamps && !isContinued ? Buffer.concat([Buffer.from(`${time} `), text]) : text;
      const bytes = whole.subarray(0, budget);
      budget -= bytes.length;
      await write(outputs[stream], bytes, signal);
      if (budget <= 0 || isAborted(signal)) return;
    }
  } catch (error) {
    if (!isAborted(signal)) throw error;
  } finally {
    for (const file of files) await file.close();
  }
}

async function countLines(lines: AsyncIterable<Buffer>, options: LogOptions): Promise<number> {
  let count = 0;
  for await (const { text } of selected(lines, options)) {
    if (text[text.length - 1] === newline) count++;
  }
  return count;
}

async function* selected(lines: AsyncIterable<Buffer>, { since, stream = 'All' }: LogOptions): AsyncGenerator<Entry> {
  for await (const line of lines) {
    const entry = parseEntry(line);
    if (entry === undefined) continue;
    if (stream !== 'All' && entry.stream !== stream.toLowerCase()) continue;
    if (since === undefined || Date.parse(entry.time) >= since) yield entry;
  }
}

/**
 * Parses an entry in CRI's logging format: `<time> <stream> <P or F> <text>`, where P marks a partial line.
 * Undefined if it is incomplete, as after a power failure.
 */
export function parseEntry(line: Buffer): Entry | undefined {
  const [time, stream, tag, start] = headOf(line);
  if (start === 0 || (stream !== 'stdout' && stream !== 'stderr')) return undefined;
  const content = line.subarray(start);
  const text = tag.startsWith('P') ? content : Buffer.concat([content, Buffer.from('\n')]);
  return { time: time.replace('+00:00', 'Z'), stream, text };
}

function headOf(line: Buffer): [string, string, string, number] {
  const fields: string[] = [];
  let start = 0;
  for (let field = 0; field < 3; field++) {
    const end = line.indexOf(' ', start);
    if (end < 0) return ['', '', '', 0];
    fields.push(line.toString('latin1', start, end));
    start = end + 1;
  }
  return [fields[0] ?? '', fields[1] ?? '', fields[2] ?? '', start];
}

async function* linesIn(files: readonly LogFile[], signal: AbortSignal | undefined): AsyncGenerator<Buffer> {
  const lines = new Lines();
  for (const file of files) {
    file.offset = 0;
    if (!isAborted(signal)) yield* lines.of(file);
  }
}

/** The lines of the rotated files and of the log. Continues across later rotations until the log is complete. */
async function* followLines(
  { file, clock, isComplete }: LogSource,
  signal: AbortSignal | undefined,
): AsyncGenerator<Buffer> {
  const lines = new Lines();
  let current: LogFile | undefined;
  let later: LogFile[] = [];
  try {
    while (!isAborted(signal)) {
      // Checked before reading: if the log is complete now, the read below reaches its end.
      const isLast = await isComplete();
      if (current !== undefined) yield* lines.of(current);
      later = await filesAfter(file, current?.inode);
      if (later.length === 0) {
        if (isLast) return;
        await delay(clock, pollMs, signal);
      }
      for (let next = later.shift(); next !== undefined; next = later.shift()) {
        const previous: LogFile | undefined = current;
        current = next;
        // The rest of the previous file, written before it was replaced.
        if (previous !== undefined) yield* lines.of(previous);
        await previous?.close();
      }
    }
  } finally {
    for (const one of [...later, current]) await one?.close();
  }
}

/**
 * Opens the files of a log that are newer than the one with the inode `known`, oldest first. Opens all if that file no longer
 * exists.
 */
async function filesAfter(file: string, known: bigint | undefined): Promise<LogFile[]> {
  if (known !== undefined && (await inodeOf(file)) === known) return [];
  for (;;) {
    const names = [...olderLogs(file), file];
    const files: (LogFile | undefined)[] = [];
    for (const name of names) files.push(await LogFile.open(name));
    const inodes = await Promise.all(names.map(inodeOf));
    const here = files.filter((one) => one !== undefined);
    // If the log was rotated meanwhile, some files were opened twice or missed: try again.
    const isMoved = inodes.some((inode, index) => inode !== files[index]?.inode);
    const after = isMoved ? here.length : here.findIndex(({ inode }) => inode === known) + 1;
    for (const one of here.slice(0, after)) await one.close();
    if (!isMoved) return here.slice(after);
  }
}

/** Splits the content of consecutive files into lines without their newlines. */
class Lines {
  private rest: Buffer = Buffer.alloc(0);

  async *of(file: LogFile): AsyncGenerator<Buffer> {
    for (let chunk = await file.read(); chunk.length > 0; chunk = await file.read()) {
      const bytes = this.rest.length === 0 ? chunk : Buffer.concat([this.rest, chunk]);
      let start = 0;
      for (let end = bytes.indexOf(newline); end >= 0; end = bytes.indexOf(newline, start)) {
        yield bytes.subarray(start, end);
        start = end + 1;
      }
      this.rest = bytes.subarray(start);
    }
  }
}

class LogFile {
  offset = 0;

  private constructor(
    private readonly handle: FileHandle,
    readonly inode: bigint,
  ) {}

  /** Undefined if the file does not exist. */
  static async open(name: string): Promise<LogFile | undefined> {
    const handle = await open(name).catch(ignoreMissing);
    return handle && new LogFile(handle, (await handle.stat({ bigint: true })).ino);
  }

  async read(): Promise<Buffer> {
    const { bytesRead, buffer } = await this.handle.read(Buffer.alloc(chunkBytes), 0, chunkBytes, this.offset);
    this.offset += bytesRead;
    return buffer.subarray(0, bytesRead);
  }

  close(): Promise<void> {
    return this.handle.close();
  }
}

async function write(output: Writable, bytes: Buffer, signal: AbortSignal | undefined): Promise<void> {
  if (bytes.length === 0) return;
  if (output.destroyed) throw new Error('the client has closed the log stream');
  if (!output.write(bytes)) await once(output, 'drain', signal === undefined ? {} : { signal });
}

function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}
