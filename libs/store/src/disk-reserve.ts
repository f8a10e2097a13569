import { randomBytes } from 'node:crypto';
import { appendFile, stat, statfs, truncate } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type FileSystem, isNoSpace, nodeFileSystem, type StoreFile } from './files';

const MiB = 2 ** 20;
const reserveBytes = 8 * MiB;
/** What a start needs for its lock, its log and renewed certificates. */
const startBytes = MiB / 2;
/** A running cluster leaves this much for the following starts. */
const keptForStarts = 4 * MiB;
/** A small batch of the store's log, with the zeros that are written ahead. Large objects are refused on a full disk. */
const largestWrite = 320 * 1024;

/**
 * A file that holds disk space for the time when something else has filled the disk. The cluster can then still start, and store the
 * deletion of the pod that has filled it. Space is given up in small steps, since that pod may take what is not used at once.
 */
export class DiskReserve {
  /** Writes of the store stop drawing on the reserve at this size, so that later starts still find space on a full disk. */
  private floor = keptForStarts;

  constructor(private readonly file: string) {}

  /** Call it before a start writes anything. */
  async makeRoomToStart(): Promise<void> {
    if ((await this.freeBytes()) < startBytes) await this.release(startBytes, 0);
  }

  /** Creates or refills the reserve, unless the disk is nearly full. */
  async fill(): Promise<void> {
    const missing = reserveBytes - (await this.size());
    if (missing > 0 && (await this.freeBytes()) < 2 * missing) return;
    // Not zeros, which file systems with compression do not store. One block, because the process would keep the memory of many.
    const block = randomBytes(Math.max(0, Math.min(missing, MiB / 2)));
    for (let left = missing; left > 0; left -= block.length) {
      await appendFile(this.file, block.subarray(0, left), { mode: 0o600 });
    }
    this.floor = keptForStarts;
  }

  /** The file system for the store: its log draws on the reserve when the disk is full. */
  async fileSystem(): Promise<FileSystem> {
    // If earlier runs have drawn on the reserve, this one may use half of what is left.
    this.floor = Math.min(keptForStarts, (await this.size()) / 2);
    return {
      ...nodeFileSystem,
      open: async (path, mode, isSynchronous = false) => {
        const file = await nodeFileSystem.open(path, mode, isSynchronous);
        // Only the log is written synchronously. Snapshots can wait.
        return isSynchronous ? this.backed(file) : file;
      },
    };
  }

  private backed(file: StoreFile): StoreFile {
    const write = file.write.bind(file);
    file.write = async (data, position) => {
      // Another process, such as another member, may take the space first.
      for (;;) {
        try {
          return await write(data, position);
        } catch (error) {
          const isSmall = data.length <= largestWrite;
          if (!isNoSpace(error) || !isSmall || !(await this.release(largestWrite, this.floor))) throw error;
        }
      }
    };
    return file;
  }

  /** @returns false if the reserve has nothing above `floor` */
  private async release(bytes: number, floor: number): Promise<boolean> {
    const size = await this.size();
    if (size <= floor) return false;
    await truncate(this.file, Math.max(0, size - bytes));
    return true;
  }

  private async size(): Promise<number> {
    try {
      return (await stat(this.file)).size;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
      throw error;
    }
  }

  private async freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(dirname(this.file));
    return bavail * bsize;
  }
}
