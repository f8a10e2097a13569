import fs from 'node:fs/promises';
import { ignoreMissing } from '#host';
import { lengthOfCompleteLines } from './complete-lines';

/** More than the longest line that is sent as one. */
const tailBytes = 4 * 2 ** 20;
const newline = 0x0a;

/**
 * Removes the entries of a line that was being copied when the agent was killed. The copy continues after the time of the last entry, and would
 * miss the rest of the line.
 */
export async function dropOpenLine(file: string): Promise<void> {
  const handle = await fs.open(file, 'r+').catch(ignoreMissing);
  if (handle === undefined) return;
  try {
    const { size } = await handle.stat();
    const start = Math.max(0, size - tailBytes);
    const { buffer } = await handle.read(Buffer.alloc(size - start), 0, size - start, start);
    // The first entry is not whole if the file is longer.
    const first = start === 0 ? 0 : buffer.indexOf(newline) + 1;
    const length = start + first + lengthOfCompleteLines(buffer.subarray(first));
    if (length < size) await handle.truncate(length);
  } finally {
    await handle.close();
  }
}
