import { constants, type Stats } from 'node:fs';
import fs from 'node:fs/promises';
import path from 'node:path';
import { ignoreMissing } from '#host';
import { isMountPoint, mount, unmount } from './mounts';

/** O_PATH of open(2), which Node does not export. The value is the same on x64 and arm64. */
const O_PATH = 0o10000000;

/**
 * Why a subPath is invalid, with upstream's messages; undefined if it is valid. The messages reveal nothing about the
 * host.
 */
export function validateSubPath(subPath: string): string | undefined {
  if (path.isAbsolute(subPath)) return `error SubPath \`${subPath}\` must not be an absolute path`;
  if (subPath.split('/').includes('..')) return `unable to provision SubPath \`${subPath}\`: must not contain '..'`;
  return undefined;
}

/**
 * Prepares a subPath for a container, so that no symbolic link leads out of the volume. That also holds if a container
 * of the pod replaces directories by links at the same time (CVE-2017-1002101, CVE-2021-25741). The path is resolved
 * once and must be inside the volume. Its components are then opened one by one with O_NOFOLLOW, and the opened file is
 * bind-mounted through its descriptor.
 *
 * @param target where to mount it. Created if missing. A mount left from an earlier start of the container is replaced
 * if the path now leads to another file, as it does after each change of a ConfigMap.
 * @returns the path to give to the runtime: `target`, or without root, which cannot mount, the resolved path
 */
export async function prepareSubPath(volume: string, subPath: string, target: string): Promise<string> {
  const root = await fs.realpath(volume);
  const resolved = await resolveInside(root, path.join(root, subPath));
  const handle = await openInside(root, path.relative(root, resolved));
  try {
    if (process.getuid?.() !== 0) return resolved;
    const stat = await handle.stat({ bigint: true });
    while (await isMountPoint(target)) {
      const mounted = await fs.stat(target, { bigint: true });
      if (mounted.dev === stat.dev && mounted.ino === stat.ino) return target;
      await unmount(target);
    }
    await makeMountPoint(target, stat.isDirectory());
    await mount(`/proc/${process.pid}/fd/${handle.fd}`, target, { options: ['bind'] });
    return target;
  } finally {
    await handle.close();
  }
}

/** Creates an empty directory or file as the mount point. */
async function makeMountPoint(target: string, isDirectory: boolean): Promise<void> {
  await fs.mkdir(path.dirname(target), { recursive: true, mode: 0o750 });
  const known = await statOf(target);
  if (known?.isDirectory() === isDirectory) return;
  // Not recursive: that would delete the files of a mount that is still there.
  if (known !== undefined) await (known.isDirectory() ? fs.rmdir(target) : fs.unlink(target));
  if (isDirectory) await fs.mkdir(target, { mode: 0o750 });
  else await fs.writeFile(target, '', { mode: 0o640 });
}

/** Resolves links and creates missing directories. Rejects if the result is outside of `root`. */
async function resolveInside(root: string, wanted: string): Promise<string> {
  const missing: string[] = [];
  let existing = wanted;
  for (;;) {
    const found = await fs.realpath(existing).catch(ignoreMissing);
    if (found !== undefined) {
      assertInside(root, found);
      const whole = path.join(found, ...missing);
      await makeInside(root, path.relative(root, found), missing);
      return whole;
    }
    // Creating the target of a dangling link could create a directory outside of the volume.
    if (await isLink(existing)) throw new Error('subPath is a dangling symbolic link');
    missing.unshift(path.basename(existing));
    existing = path.dirname(existing);
  }
}

async function makeInside(root: string, base: string, names: readonly string[]): Promise<void> {
  let relative = base;
  for (const name of names) {
    const parent = await openInside(root, relative);
    try {
      const { mode } = await fs.stat(root);
      const made = `/proc/self/fd/${parent.fd}/${name}`;
      await fs.mkdir(made);
      await fs.chmod(made, mode & 0o7777);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    } finally {
      await parent.close();
    }
    relative = path.join(relative, name);
  }
}

/** Opens `root/relative` component by component, without following links. */
export async function openInside(root: string, relative: string): Promise<fs.FileHandle> {
  let handle = await fs.open(root, O_PATH | constants.O_DIRECTORY);
  for (const name of relative.split('/').filter((step) => step !== '' && step !== '.')) {
    if (name === '..') {
      await handle.close();
      throw new Error('subPath leads out of its volume');
    }
    const parent = handle;
    try {
      handle = await fs.open(`/proc/self/fd/${parent.fd}/${name}`, O_PATH | constants.O_NOFOLLOW);
    } finally {
      await parent.close();
    }
    // With O_PATH, O_NOFOLLOW opens the link itself instead of failing.
    if ((await handle.stat()).isSymbolicLink()) {
      await handle.close();
      throw new Error('subPath has become a symbolic link');
    }
  }
  return handle;
}

function assertInside(root: string, file: string): void {
  if (file !== root && !file.startsWith(root === '/' ? '/' : `${root}/`))
    throw new Error('subPath leads out of its volume');
}

async function isLink(file: string): Promise<boolean> {
  return (await statOf(file))?.isSymbolicLink() ?? false;
}

/** Does not follow links. Undefined if the file does not exist. */
async function statOf(file: string): Promise<Stats | undefined> {
  return fs.lstat(file).catch(ignoreMissing);
}
