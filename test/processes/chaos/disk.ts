import fs from 'node:fs';
import path from 'node:path';
import { type Random } from '#testing';

/** The content that a write replaced, to undo the write if it was not durable. */
interface UndoRecord {
  readonly inode: number;
  readonly position: number;
  /** Length of the write or of the truncated part. */
  readonly length: number;
  /** Size of the file before. */
  readonly size: number;
  /** Base64. */
  readonly old: string;
}

/**
 * A simulated disk that can be slow, fail, and lose power. `disk-preload.cjs` implements it in the member's process, and reads
 * its configuration from a file.
 */
export class Disk {
  private readonly control: string;
  private readonly undoDirectory: string;

  /** @param directory for the configuration and undo records; must not be on the simulated disk */
  constructor(directory: string) {
    this.control = path.join(directory, 'disk');
    this.undoDirectory = `${this.control}-unsynced`;
  }

  /** Arguments for Node.js that load the simulation. */
  static readonly preload = ['--require', path.join(__dirname, 'disk-preload.cjs')] as const;

  get env(): Record<string, string> {
    return { CHAOS_DISK: this.control };
  }

  /** Delays every durable write. */
  slow(delayMs: number): void {
    this.configure({ delayMs });
  }

  /** Lets every durable write fail with EIO. The data may or may not be durable. */
  break(): void {
    this.configure({ error: 'EIO' });
  }

  heal(): void {
    fs.rmSync(this.control, { force: true });
  }

  /** Undoes all or some of the latest writes that were not durable, per file. The member must be stopped. */
  losePower(directory: string, random: Random): void {
    if (!fs.existsSync(this.undoDirectory)) return;
    const files = filesByInode(directory);
    const records = new Map<number, UndoRecord[]>();
    for (const name of fs.readdirSync(this.undoDirectory).sort()) {
      const text = fs.readFileSync(path.join(this.undoDirectory, name), 'utf8');
      fs.rmSync(path.join(this.undoDirectory, name));
      // The member was killed before it wrote the record, and so before the write itself.
      if (text === '') continue;
      const record = JSON.parse(text) as UndoRecord;
      records.set(record.inode, [...(records.get(record.inode) ?? []), record]);
    }
    for (const [inode, own] of records) {
      const file = files.get(inode);
      if (file === undefined) continue;
      const lost = own.slice(random.chance(0.8) ? 0 : random.between(0, own.length));
      for (const record of lost.reverse()) undo(file, record);
    }
  }

  private configure(faults: { readonly delayMs?: number; readonly error?: string }): void {
    // Rename the file into place, because the member may read it at any time.
    fs.writeFileSync(`${this.control}.new`, JSON.stringify(faults));
    fs.renameSync(`${this.control}.new`, this.control);
  }
}

function undo(file: string, { position, length, size, old }: UndoRecord): void {
  const descriptor = fs.openSync(file, 'r+');
  try {
    const content = Buffer.alloc(length);
    Buffer.from(old, 'base64').copy(content);
    // Later data in the file is durable or already undone, so truncate only if this was the last write.
    const isLast = fs.fstatSync(descriptor).size <= Math.max(size, position + length);
    fs.writeSync(descriptor, content, 0, content.length, position);
    if (isLast) fs.ftruncateSync(descriptor, size);
  } finally {
    fs.closeSync(descriptor);
  }
}

function filesByInode(directory: string): Map<number, string> {
  const entries = fs.readdirSync(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => path.join(entry.parentPath, entry.name));
  return new Map(files.map((file) => [fs.statSync(file).ino, file]));
}
