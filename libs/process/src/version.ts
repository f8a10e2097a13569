import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Nestor's version, from the package that has this code: `nestor` or `@nestor/testing`. Read it at the start, because an upgrade replaces the
 * file while older processes still run.
 */
export function readVersion(): string {
  let directory = __dirname;
  while (!existsSync(join(directory, 'package.json')) && dirname(directory) !== directory)
    directory = dirname(directory);
  return (JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as { readonly version: string }).version;
}
