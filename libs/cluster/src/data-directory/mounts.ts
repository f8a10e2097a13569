import { existsSync } from 'node:fs';
import { readFile, realpath } from 'node:fs/promises';
import { posix } from 'node:path';
import { isWithin, mountsBelow, runProgram, unescapePath } from '#host';

/** Whether a mount shows one of the directories, or a part of one. Undefined if nothing is mounted on `mountPoint`. */
export function isMountedFrom(
  mountInfo: string,
  mountPoint: string,
  directories: readonly string[],
): boolean | undefined {
  const mounts = mountInfo
    .trim()
    .split('\n')
    .map((line) => line.split(' ', 5).map(unescapePath))
    .map(([, , device, root = '', path = '']) => ({ device, root, path }))
    .sort((a, b) => a.path.length - b.path.length);
  const mount = mounts.findLast(({ path }) => path === mountPoint);
  if (mount === undefined) return undefined;
  return directories.some((directory) => {
    const home = mounts.findLast(({ path }) => isWithin(directory, path));
    if (home === undefined) return true;
    return (
      home.device === mount.device && isWithin(mount.root, posix.join(home.root, posix.relative(home.path, directory)))
    );
  });
}

/** Unmounts everything at and below a directory, such as memory-backed volumes and subPaths. @returns the mount points */
export async function unmountTree(directory: string): Promise<string[]> {
  if (process.platform !== 'linux' || !existsSync(directory)) return [];
  // The table has no links in its paths. A mount that is not found would be deleted with its data.
  const root = await realpath(directory);
  const mounts = mountsBelow(await readFile('/proc/self/mountinfo', 'utf8'), root);
  for (const path of mounts) await runProgram('umount', ['-l', path]);
  return mounts;
}
