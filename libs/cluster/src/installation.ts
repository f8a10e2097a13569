import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { readVersion } from '#process';

// By the package's name, because the sources and `dist` are at different depths.
const load = createRequire(join(__dirname, 'installation.js'));
const manifest = load.resolve('nestor/package.json');

/** The directory of the checkout or the installed package. */
export const packageRoot = dirname(manifest);

export const version = readVersion();

/** Negative if `a` is older than `b`. */
export function compareVersions(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true });
}

export const nestorProgram = join(packageRoot, 'bin', 'nestor');
