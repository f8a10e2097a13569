import { statfs } from 'node:fs/promises';
import { formatBytes } from '#machinery';

export class NoSpaceError extends Error {
  override readonly name = 'NoSpaceError';
}

/**
 * Returns a function to call before each write to the disk of `file`. It rejects before an image takes the last of the disk. The
 * reserve is above a node's default eviction threshold, and on small disks below the level at which unused images are collected.
 */
export function guardFreeSpace(file: string): (bytes: number) => Promise<void> {
  let unchecked = 0;
  return async (bytes) => {
    unchecked += bytes;
    if (unchecked < 2 ** 20) return;
    unchecked = 0;
    const { bsize, blocks, bavail, files, ffree } = await statfs(file);
    const [reserve, inodes] = [Math.min((blocks * bsize) / 10, 768 * 2 ** 20), Math.min(files / 20, 15_000)];
    if (bavail * bsize >= reserve && ffree >= inodes) return;
    const left = ffree < inodes ? 'too few inodes' : `less than ${formatBytes(reserve)}`;
    throw new NoSpaceError(
      `no space left on device: the image would leave ${left}; free space, or use a smaller image`,
    );
  };
}
