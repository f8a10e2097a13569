import { readFileSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ignoreCodes } from '#host';

const readsPerTurn = 64;
let reads = 0;
let turn = Promise.resolve();

/** The content of a file of the kernel; undefined: it does not exist, or is not accessible. */
export async function readKernelFile(file: string): Promise<string | undefined> {
  // Files in /proc and /sys need no disk, so a synchronous read is cheaper than the thread pool. Yield to the event loop after
  // each batch of reads.
  if (++reads % readsPerTurn === 0) turn = turn.then(() => nextTurn());
  return turn
    .then(() => readFileSync(file, 'utf8'))
    .catch(ignoreCodes('ENOENT', 'ESRCH', 'EACCES', 'ENODEV', 'EOPNOTSUPP'));
}

/** The value of a line `name value`; 0 if there is none. */
export function fieldOf(text = '', name: string): number {
  return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1] ?? 0);
}
