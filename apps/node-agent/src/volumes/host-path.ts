import { type Stats } from 'node:fs';
import fs from 'node:fs/promises';
import path from 'node:path';
import { type HostPathVolumeSource } from '#api';
import { type DeepReadonly } from '#machinery';
import { ignoreCodes, ignoreMissing } from '#host';
import { redirectKubeletPath } from './kubelet-paths';
import { type MountedVolume, type VolumePlugin, type VolumeServices } from './volume';

export const hostPath = ({ hostRoot, kubeletPaths }: VolumeServices): VolumePlugin => ({
  folder: 'kubernetes.io~host-path',
  handles: ({ hostPath }) => hostPath !== undefined,
  isLive: false,
  setUp({ volume }) {
    const source = volume.hostPath!;
    const redirected = kubeletPaths && redirectKubeletPath(kubeletPaths, source.path);
    // The node's directory has the same path here and on the host.
    if (redirected !== undefined) return setUpHostPath({ ...source, path: redirected }, undefined);
    return setUpHostPath(source, hostRoot);
  },
});

/** For a path that the user has chosen, which this process may see only below `hostRoot`. */
export async function setUpHostPath(
  source: DeepReadonly<HostPathVolumeSource>,
  hostRoot: string | undefined,
): Promise<MountedVolume> {
  const volume = await checkHostPath(source, hostRoot);
  return hostRoot === undefined ? volume : { ...volume, visiblePath: await resolveBelow(hostRoot, source.path) };
}

const typeChecks: Readonly<Record<string, { is: keyof Stats & `is${string}`; text: string }>> = {
  Directory: { is: 'isDirectory', text: 'a directory' },
  File: { is: 'isFile', text: 'a file' },
  Socket: { is: 'isSocket', text: 'a socket file' },
  CharDevice: { is: 'isCharacterDevice', text: 'a character device' },
  BlockDevice: { is: 'isBlockDevice', text: 'a block device' },
};

/**
 * Checks the path's type, and creates the path for `DirectoryOrCreate` and `FileOrCreate`.
 * @param hostRoot where this process sees the root of the host; undefined if that is its own
 * @throws if the path does not have the type
 */
export async function checkHostPath(
  { path: hostPath, type = '' }: DeepReadonly<HostPathVolumeSource>,
  hostRoot: string | undefined,
): Promise<MountedVolume> {
  if (hostPath.split('/').includes('..')) throw new Error("must not contain '..'");
  const created = type === 'DirectoryOrCreate' || type === 'FileOrCreate';
  const kind = created ? type.replace('OrCreate', '') : type;
  const visible = await visiblePath(hostPath, hostRoot);
  const stat = await fs.stat(visible).catch(ignoreMissing);
  const check = typeChecks[kind];
  if (stat !== undefined) {
    if (check !== undefined && !stat[check.is]()) {
      throw new Error(`hostPath type check failed: ${hostPath} is not ${check.text}`);
    }
  } else if (type === 'FileOrCreate') {
    await fs.writeFile(visible, '', { mode: 0o644, flag: 'a' });
  } else if (type === 'DirectoryOrCreate' || type === '') {
    // As container runtimes do for a hostPath without a type.
    await fs.mkdir(visible, { recursive: true, mode: 0o755 });
  } else {
    throw new Error(`hostPath type check failed: ${hostPath} is not ${check?.text ?? 'there'}`);
  }
  return { hostPath, isReadOnly: false };
}

/** Where this process sees a path of the host. */
export async function visiblePath(hostPath: string, hostRoot: string | undefined): Promise<string> {
  return hostRoot === undefined ? hostPath : resolveBelow(hostRoot, hostPath);
}

/** The kernel's limit for one path (path_resolution(7)). */
const maximumLinks = 40;

/** Resolves a path as a process with the root directory `root` would. The kernel would follow absolute links from this process's root. */
async function resolveBelow(root: string, target: string): Promise<string> {
  const pending = target.split('/');
  let resolved = '/';
  let links = 0;
  for (let step = pending.shift(); step !== undefined; step = pending.shift()) {
    const next = path.join(resolved, step);
    const link = next === '/' ? undefined : await linkAt(path.join(root, next));
    if (link === undefined) resolved = next;
    else if (++links > maximumLinks) throw new Error(`${target}: too many levels of symbolic links`);
    else {
      if (path.isAbsolute(link)) resolved = '/';
      pending.unshift(...link.split('/'));
    }
  }
  return path.join(root, resolved);
}

/** Undefined if the file is not a symbolic link, or does not exist. */
export function linkAt(file: string): Promise<string | undefined> {
  return fs.readlink(file).catch(ignoreCodes('EINVAL', 'ENOENT'));
}
