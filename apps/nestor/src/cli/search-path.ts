import { accessSync, constants } from 'node:fs';
import { delimiter } from 'node:path';

/**
 * Removes directories from `PATH` that this user may not search, as after `su`. With one of them, starting a program that is not
 * installed fails with EACCES instead of ENOENT, and optional programs would count as broken.
 */
export function dropUnsearchableFromPath(): void {
  const { PATH } = process.env;
  if (PATH !== undefined) process.env['PATH'] = PATH.split(delimiter).filter(isNotForbidden).join(delimiter);
}

function isNotForbidden(directory: string): boolean {
  try {
    accessSync(directory, constants.X_OK);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'EACCES';
  }
}
