import { stat } from 'node:fs/promises';

/** A rejection handler that resolves with undefined for errors with one of these codes, and rethrows any other error. */
export function ignoreCodes(...codes: readonly string[]): (error: NodeJS.ErrnoException) => undefined {
  return (error) => {
    if (!codes.includes(error.code ?? '')) throw error;
  };
}

/** A rejection handler for a file or program that may not exist. */
export const ignoreMissing = ignoreCodes('ENOENT');

export async function exists(name: string): Promise<boolean> {
  return (await stat(name).catch(ignoreCodes('ENOENT', 'ENOTDIR'))) !== undefined;
}
