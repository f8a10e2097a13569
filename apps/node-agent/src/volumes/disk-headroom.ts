import fs from 'node:fs/promises';
import { type DirectorySize } from '#host';
import { type NodeConfig } from '../config';
import { resolveAmount } from '../node/thresholds';

export interface DiskLimits {
  readonly eviction?: Pick<NonNullable<NodeConfig['eviction']>, 'thresholds'>;
}

/** The data of deleted claims yields when less than this multiple of an eviction threshold is free. */
export const retainedHeadroom = 2;

const always = { signal: 'nodefs.available', amount: { percent: 10, quantity: 2 ** 29 } };

/**
 * Whether the directory's disk has less free than `headroom` times an eviction threshold.
 * @param growth counts as used
 */
export async function isDiskShort(
  { eviction }: DiskLimits,
  directory: string,
  headroom: number,
  growth: DirectorySize = { usedBytes: 0, inodesUsed: 0 },
): Promise<boolean> {
  const { bavail, blocks, bsize, ffree, files } = await fs.statfs(directory);
  return [always, ...(eviction?.thresholds ?? [])].some(({ signal, amount }) => {
    // btrfs has no fixed number of inodes, and reports none.
    if (signal.endsWith('fs.inodesFree'))
      return files > 0 && ffree - growth.inodesUsed < headroom * resolveAmount(amount, files);
    const freeBytes = bavail * bsize - growth.usedBytes;
    return signal.endsWith('fs.available') && freeBytes < headroom * resolveAmount(amount, blocks * bsize);
  });
}
