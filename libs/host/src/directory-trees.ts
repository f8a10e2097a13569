import { lstat, opendir, rm } from 'node:fs/promises';
import path from 'node:path';
import { ignoreMissing } from './files';
import { runProgram, tryProgram } from './run-program';

/**
 * Larger trees are left to rm(1) and du(1). In this process they would fill the thread pool, on which all other file access waits,
 * including the store's. For smaller ones it is cheaper not to start a program.
 */
const smallTreeEntries = 200;

export interface DirectorySize {
  /** Disk space, which is less than the length of sparse files. */
  readonly usedBytes: number;
  readonly inodesUsed: number;
}

/** Removes a file or a tree of any size and depth, without following links. Succeeds if it does not exist. */
export async function removeDirectory(directory: string): Promise<void> {
  if ((await lstat(directory).catch(ignoreMissing)) === undefined) return;
  const remove = async (): Promise<unknown> =>
    process.platform !== 'win32' && (await measureIfSmall(directory)) === undefined
      ? runProgram('rm', ['-rf', '--', directory])
      : rm(directory, { recursive: true, force: true });
  try {
    await remove();
  } catch {
    // Without root, directories may first need permissions for their owner. Any other error occurs again.
    if (process.getuid?.() !== 0) await tryProgram('chmod', ['-R', '--', 'u+rwX', directory]);
    await remove();
  }
}

/**
 * What a tree of any size takes on its file system, without the mounts below it. Files that vanish or cannot be read are not counted,
 * nor the inodes of a large tree if du(1) lacks `--inodes`. Undefined if the directory does not exist or is out of reach.
 */
export async function measureDirectory(directory: string): Promise<DirectorySize | undefined> {
  if ((await lstat(directory).catch(() => undefined)) === undefined) return undefined;
  const small = await measureIfSmall(directory);
  if (small !== undefined) return small;
  const [kibibytes, inodesUsed = 0] = [await du('-k', directory), await du('--inodes', directory)];
  return kibibytes === undefined ? undefined : { usedBytes: kibibytes * 1024, inodesUsed };
}

/** du(1) prints the total even if it fails for some files. */
async function du(unit: string, directory: string): Promise<number | undefined> {
  const [total] = /^\d+/.exec((await tryProgram('du', ['-sx', unit, '--', directory])).stdout) ?? [];
  return total === undefined ? undefined : Number(total);
}

/** Undefined if the tree is large, or has an entry that Node cannot reach: its path is too long, or its name is not UTF-8. */
async function measureIfSmall(root: string): Promise<DirectorySize | undefined> {
  const entries = [root];
  const bytesByInode = new Map<bigint, number>();
  let device: bigint | undefined;
  try {
    for (const entry of entries) {
      const stats = await lstat(entry, { bigint: true });
      device ??= stats.dev;
      if (stats.dev !== device) continue;
      bytesByInode.set(stats.ino, Number(stats.blocks) * 512);
      if (!stats.isDirectory()) continue;
      for await (const { name } of await opendir(entry)) {
        if (entries.push(path.join(entry, name)) > smallTreeEntries) return undefined;
      }
    }
  } catch {
    return undefined;
  }
  return {
    usedBytes: [...bytesByInode.values()].reduce((sum, bytes) => sum + bytes, 0),
    inodesUsed: bytesByInode.size,
  };
}
