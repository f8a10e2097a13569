import fs from 'node:fs/promises';
import path from 'node:path';
import { ignoreMissing, inodeOf } from '#host';
import { rotatedLogs } from '#runtime';

/** A file of the log. Its name is the position at which it begins. */
interface Segment {
  readonly start: number;
  readonly path: string;
  readonly inode: bigint;
}

/** Bytes between the first positions of two directories that were created in different milliseconds. */
const bytesPerMs = 4096;

/**
 * The files of a container's log, as one sequence of bytes. They are additional names of the runtime's files, so that rotation and the removal of
 * the container do not delete what was not read yet.
 */
export class LogFiles {
  private segments: Segment[] = [];
  /** Length of the last file when it was measured. */
  private lastBytes = 0;

  private constructor(
    private readonly directory: string,
    /** The first position if the directory is empty. If it was lost, positions continue after those that were used before. */
    private readonly firstStart: number,
  ) {}

  static async open(directory: string, now: number): Promise<LogFiles> {
    const files = new LogFiles(directory, now * bytesPerMs);
    const names = (await fs.readdir(directory)).filter((name) => /^\d+\.log$/.test(name));
    for (const name of names) {
      const file = path.join(directory, name);
      const { ino: inode } = await fs.stat(file, { bigint: true });
      files.segments.push({ start: Number.parseInt(name, 10), path: file, inode });
    }
    files.segments.sort((a, b) => a.start - b.start);
    return files;
  }

  /** The position of the first byte that is not deleted. */
  get start(): number {
    return this.segments[0]?.start ?? this.firstStart;
  }

  /** Length of the files to which the runtime no longer writes. */
  get rotatedBytes(): number {
    const last = this.segments.at(-1);
    return last === undefined ? 0 : last.start - this.start;
  }

  /** Length of all files, as of the last call of `measure`. */
  get bytes(): number {
    return this.rotatedBytes + this.lastBytes;
  }

  async measure(): Promise<void> {
    const last = this.segments.at(-1);
    this.lastBytes = last === undefined ? 0 : (await fs.stat(last.path)).size;
  }

  /** Adds the files that the runtime has begun since the last call. */
  async follow(log: string): Promise<void> {
    if ((await inodeOf(log)) === this.segments.at(-1)?.inode) return;
    while (!(await this.addFiles([...rotatedLogs(log), log])));
  }

  /** Reads up to `length` bytes from a position on. */
  async read(position: number, length: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    let rest = length;
    for (const [index, segment] of this.segments.entries()) {
      const next = this.segments[index + 1]?.start ?? Infinity;
      if (next <= position || rest === 0) continue;
      const offset = Math.max(0, position - segment.start);
      const part = await readAt(segment.path, offset, Math.min(rest, next - segment.start - offset));
      parts.push(part);
      rest -= part.length;
    }
    return Buffer.concat(parts);
  }

  /** Deletes files that end before a position. The last one stays, since its inode shows which files of the runtime are newer. */
  async release(position: number): Promise<void> {
    while (this.segments.length > 1 && this.segments[1]!.start <= position) await this.dropFirst();
  }

  /** Deletes the oldest file. @returns the position after it */
  async dropFirst(): Promise<number> {
    const first = this.segments.shift();
    if (first === undefined) return this.start;
    await fs.rm(first.path, { force: true });
    const next = this.segments[0]?.start ?? first.start + this.lastBytes;
    if (this.segments.length === 0) this.lastBytes = 0;
    return next;
  }

  /** @returns false if the log was rotated meanwhile */
  private async addFiles(names: readonly string[]): Promise<boolean> {
    const before = await Promise.all(names.map(inodeOf));
    const newest = before.indexOf(this.segments.at(-1)?.inode ?? -1n);
    const added: { readonly draft: string; readonly inode: bigint }[] = [];
    for (const [index, inode] of before.entries()) {
      if (inode === undefined || index <= newest) continue;
      const draft = path.join(this.directory, `draft-${index}`);
      await fs.rm(draft, { force: true });
      await fs.link(names[index]!, draft).catch(ignoreMissing);
      added.push({ draft, inode });
    }
    const after = await Promise.all(names.map(inodeOf));
    const linked = await Promise.all(added.map(({ draft }) => inodeOf(draft)));
    // Files that were deleted with their container have not moved.
    const isSame =
      after.every((inode, index) => inode === undefined || inode === before[index]) &&
      linked.every((inode, index) => inode === added[index]?.inode);
    for (const { draft, inode } of added) {
      if (isSame) await this.add(draft, inode);
      else await fs.rm(draft, { force: true });
    }
    return isSame;
  }

  private async add(draft: string, inode: bigint): Promise<void> {
    const last = this.segments.at(-1);
    // The runtime no longer writes to the last file, since it has begun this one.
    const start = last === undefined ? this.firstStart : last.start + (await fs.stat(last.path)).size;
    const file = path.join(this.directory, `${start}.log`);
    await fs.rename(draft, file);
    // A file without content has the same position as its successor, which takes its place.
    if (last?.start === start) this.segments.pop();
    this.segments.push({ start, path: file, inode });
  }
}

async function readAt(file: string, offset: number, length: number): Promise<Buffer> {
  const handle = await fs.open(file);
  try {
    const wanted = Math.min(length, (await handle.stat()).size - offset);
    if (wanted <= 0) return Buffer.alloc(0);
    const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(wanted), 0, wanted, offset);
    return buffer.subarray(0, bytesRead);
  } finally {
    await handle.close();
  }
}
