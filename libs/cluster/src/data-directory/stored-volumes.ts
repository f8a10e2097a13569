import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { someOf } from './directory-contents';

const dataFolder = 'local-volumes';
/** What stays of a node's folder when its volumes are kept. Without its record, a volume with a missing directory would start empty. */
export const volumeFolders: readonly string[] = [dataFolder, 'volume-records'];

/** The node agent retains the local volumes of deleted claims there. They stay when the other volumes do. */
const deletedFolder = 'deleted-volumes';

/** Whether a path in a node's folder has volumes or their records. */
export function isVolumeFolder(path: string): boolean {
  return [...volumeFolders, deletedFolder].includes(basename(path));
}

/** The paths of the local volumes of deleted claims. On a disk of their own they are not moved, so those are among `storedVolumes` too. */
export function deletedVolumes(nodes: string): string[] {
  const isMarked = (path: string): boolean => readRecord(path).deletedAt !== undefined;
  const moved = pathsIn(nodes).flatMap((node) => pathsIn(join(node, deletedFolder)));
  return [...moved, ...storedVolumes(nodes).filter(isMarked)];
}

/** The claim that has last used the local volume at this path. Version 0.2.0 has not recorded it. */
export function recordedClaim(path: string): string | undefined {
  return readRecord(path).claim?.name;
}

/** Returns `{}` for a missing or unreadable record, so that callers never mistake the volume for that of a deleted claim. */
function readRecord(path: string): { claim?: { name?: string }; deletedAt?: string } {
  try {
    const text = readFileSync(join(path, '../../volume-records', basename(path)), 'utf8');
    return { ...(JSON.parse(text) as object) };
  } catch {
    return {};
  }
}

/** The paths of the local volumes below a folder that has one folder for each node. Includes what users have put beside them. */
export function storedVolumes(nodes: string): string[] {
  return pathsIn(nodes)
    .flatMap((node) => pathsIn(join(node, dataFolder)))
    .filter((path) => !['lost+found', 'incoming.tmp', '.snapshots'].includes(basename(path)));
}

/** Whether no node agent has used the folder since it was created, or since a removal that kept the volumes. */
export function hasOnlyVolumes(nodes: string): boolean {
  return pathsIn(nodes).flatMap(pathsIn).every(isVolumeFolder);
}

/** For a message: `pvc-1, pvc-2 in /var/lib/nestor/nodes/host1/local-volumes`. */
export function describeVolumes(paths: readonly string[]): string {
  const namesIn = (folder: string): string[] =>
    paths.flatMap((path) => (dirname(path) === folder ? basename(path) : []));
  return [...new Set(paths.map(dirname))].map((folder) => `${someOf(namesIn(folder))} in ${folder}`).join('; ');
}

/** Empty for anything but a directory. */
export function pathsIn(folder: string): string[] {
  if (!existsSync(folder) || !statSync(folder).isDirectory()) return [];
  return readdirSync(folder).map((name) => join(folder, name));
}
