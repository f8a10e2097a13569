import { createRequire } from 'node:module';
import { join } from 'node:path';

/** Nestor's version. Read it at the start, because an upgrade replaces the file while older processes still run. */
export function readVersion(): string {
  return (createRequire(join(__dirname, 'version.js'))('nestor/package.json') as { readonly version: string }).version;
}
