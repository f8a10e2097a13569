import fs from 'node:fs/promises';
import { type Stats } from 'node:fs';
import { ignoreMissing } from '#host';
import { kernelPath } from './layer-files';

/** Directories of unpacked layers, highest first. The functions below merge them like overlayfs. */
export type LowerLayers = readonly string[];

/** The merged directory at a path; undefined if there is none. Each character of the path is a byte (latin1). */
export async function lowerDirectory(lowers: LowerLayers, path: string): Promise<Stats | undefined> {
  const [first] = await directoriesAt(lowers, path, 1);
  return first?.stats;
}

/** The names in a merged directory, with whether each is a directory. */
export async function lowerEntries(lowers: LowerLayers, path: string): Promise<ReadonlyMap<string, boolean>> {
  const shown = new Map<string, boolean>();
  const hidden = new Set<string>();
  for (const { root } of await directoriesAt(lowers, path, Infinity)) {
    for (const bytes of await fs.readdir(kernelPath(root, path), { encoding: 'buffer' })) {
      const name = bytes.toString('latin1');
      if (shown.has(name) || hidden.has(name)) continue;
      const stats = await fs.lstat(kernelPath(root, path === '' ? name : `${path}/${name}`));
      if (isWhiteout(stats)) hidden.add(name);
      else shown.set(name, stats.isDirectory());
    }
  }
  return shown;
}

/** The text of the file at a path, after links. Undefined if there is no regular file, or it is larger than `most` bytes. */
export async function lowerFile(lowers: LowerLayers, path: string, most: number): Promise<string | undefined> {
  const resolved = await resolveLowerPath(lowers, path);
  const found = resolved === undefined ? undefined : await entryAt(lowers, resolved);
  return found?.stats.isFile() === true && found.stats.size <= most ? fs.readFile(found.file, 'utf8') : undefined;
}

/** The kernel's limit for one path (path_resolution(7)). */
const maxLinks = 40;

/** Follows the links in a path as a container would, so never out of its root. Undefined if the path leads nowhere. */
export async function resolveLowerPath(lowers: LowerLayers, path: string): Promise<string | undefined> {
  const pending = path.split('/');
  const resolved: string[] = [];
  let links = 0;
  for (let name = pending.shift(); name !== undefined; name = pending.shift()) {
    if (name === '..') resolved.pop();
    if (['', '.', '..'].includes(name)) continue;
    const found = await entryAt(lowers, [...resolved, name].join('/'));
    if (found === undefined) return undefined;
    if (!found.stats.isSymbolicLink()) {
      resolved.push(name);
      continue;
    }
    if (++links > maxLinks) return undefined;
    const target = await fs.readlink(found.file, 'latin1');
    if (target.startsWith('/')) resolved.length = 0;
    pending.unshift(...target.split('/'));
  }
  return resolved.join('/');
}

/** The entry that overlayfs shows at a path. Does not follow links. */
async function entryAt(lowers: LowerLayers, path: string): Promise<{ file: Buffer; stats: Stats } | undefined> {
  for (const { root } of await directoriesAt(lowers, path.slice(0, Math.max(0, path.lastIndexOf('/'))), Infinity)) {
    const file = kernelPath(root, path);
    const stats = await lstatIfThere(file);
    if (stats !== undefined) return isWhiteout(stats) ? undefined : { file, stats };
  }
  return undefined;
}

interface LayerLookup {
  readonly root: string;
  readonly stats: Stats;
}

/** The directories that overlayfs merges at a path, highest first. Does not follow links. */
async function directoriesAt(lowers: LowerLayers, path: string, most: number): Promise<LayerLookup[]> {
  const found: LayerLookup[] = [];
  const steps = stepsOf(path);
  for (const root of lowers) {
    const stats = await walk(root, steps);
    if (stats === 'ends') break;
    if (stats !== 'absent') found.push({ root, stats });
    if (found.length >= most) break;
  }
  return found;
}

/** Looks up a directory in one layer. `ends`: another type of file is in its place, and hides the lower layers. */
async function walk(root: string, steps: readonly string[]): Promise<Stats | 'absent' | 'ends'> {
  let stats: Stats | undefined;
  for (const step of steps) {
    stats = await lstatIfThere(kernelPath(root, step));
    if (stats === undefined) return 'absent';
    if (!stats.isDirectory()) return 'ends';
  }
  return stats ?? 'absent';
}

/** The path and its ancestors: `''`, `'a'` and `'a/b'` for `'a/b'`. */
function stepsOf(path: string): string[] {
  const names = path === '' ? [] : path.split('/');
  return ['', ...names.map((_, index) => names.slice(0, index + 1).join('/'))];
}

export function isWhiteout(stats: Stats): boolean {
  return stats.isCharacterDevice() && stats.rdev === 0;
}

async function lstatIfThere(path: Buffer): Promise<Stats | undefined> {
  return fs.lstat(path).catch(ignoreMissing);
}
