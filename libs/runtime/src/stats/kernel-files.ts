import { readFile } from 'node:fs/promises';
import { ignoreCodes } from '#process/host';

/** The content of a file of the kernel; undefined: it does not exist, or is not accessible. */
export async function readKernelFile(file: string): Promise<string | undefined> {
  return readFile(file, 'utf8').catch(ignoreCodes('ENOENT', 'ESRCH', 'EACCES', 'ENODEV', 'EOPNOTSUPP'));
}

/** The value of a line `name value`; 0 if there is none. */
export function fieldOf(text = '', name: string): number {
  return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1] ?? 0);
}
