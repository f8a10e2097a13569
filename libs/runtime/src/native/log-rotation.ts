import { stat } from 'node:fs/promises';
import { ignoreMissing, shiftLogs } from '#host';

/** The kubelet's defaults (`containerLogMaxSize`, `containerLogMaxFiles`). */
export const maxBytes = 10 * 2 ** 20;
export const maxFiles = 5;

/** The names of a log's rotated files, oldest first. They need not exist. */
export function olderLogs(file: string): string[] {
  return Array.from({ length: maxFiles - 1 }, (_, index) => `${file}.${maxFiles - 1 - index}`);
}

/** Renames a log that has reached the size limit. Returns whether the log's writer must now reopen it. */
export async function rotate(file: string, limit = maxBytes): Promise<boolean> {
  const size = await sizeOf(file);
  // An agent was killed after it had renamed the log, and before it told the writer.
  if (size === undefined) return (await sizeOf(`${file}.1`)) !== undefined;
  if (size < limit) return false;
  shiftLogs(file, maxFiles - 1);
  return true;
}

async function sizeOf(file: string): Promise<number | undefined> {
  return (await stat(file).catch(ignoreMissing))?.size;
}
