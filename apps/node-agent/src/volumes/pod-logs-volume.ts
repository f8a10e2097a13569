import fs from 'node:fs/promises';
import path from 'node:path';
import { isPodLogs, logFolders, logRoot } from '../logs/pod-logs';
import { checkHostPath } from './host-path';
import { type MountedVolume, type VolumePlugin, type VolumeServices } from './volume';

/**
 * The hostPaths `/var/log/pods` and `/var/log/containers`: the logs of this node only, although a machine may have several
 * nodes. The hostPath `/var/log` also has the machine's other logs.
 */
export const podLogs = ({ podLogs: directory, hostRoot }: VolumeServices): VolumePlugin => ({
  folder: 'kubernetes.io~host-path',
  handles: ({ hostPath }) => isPodLogs(hostPath?.path),
  isLive: false,
  async setUp({ volume }) {
    const hostPath = volume.hostPath!;
    const folder = path.posix.relative(logRoot, path.posix.resolve('/', hostPath.path));
    const folders = Object.values(logFolders);
    for (const name of folders) await fs.mkdir(path.join(directory, name), { recursive: true, mode: 0o755 });
    if (folder !== '') return { hostPath: path.join(directory, folder), isReadOnly: false };
    // Without root, pods could read hardly any other logs of the machine.
    if (!(await hasMountPoints(folders))) return { hostPath: directory, isReadOnly: false };
    return { ...(await checkHostPath(hostPath, hostRoot)), nested: nestedIn(directory, folders) };
  },
});

/** Creates the machine's directories on which the node's directories are mounted. @returns false if that is not permitted */
async function hasMountPoints(folders: readonly string[]): Promise<boolean> {
  try {
    for (const name of folders) await fs.mkdir(path.join(logRoot, name), { recursive: true, mode: 0o755 });
    return true;
  } catch (error) {
    if (['EACCES', 'EROFS'].includes((error as NodeJS.ErrnoException).code ?? '')) return false;
    throw error;
  }
}

function nestedIn(directory: string, folders: readonly string[]): MountedVolume['nested'] {
  return new Map(folders.map((name) => [name, path.join(directory, name)]));
}
