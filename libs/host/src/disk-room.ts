import { statfs } from 'node:fs/promises';

/** The node agent evicts pods when less of the disk is free. */
const MIN_FREE_SHARE = 0.1;

/** How many bytes can be written to a directory's disk without causing evictions. */
export async function roomIn(directory: string): Promise<number> {
  const { bavail, blocks, bsize } = await statfs(directory);
  return Math.max(0, bavail - blocks * MIN_FREE_SHARE) * bsize;
}
