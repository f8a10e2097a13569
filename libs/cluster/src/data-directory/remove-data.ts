import { randomBytes } from 'node:crypto';
import { existsSync, lstatSync, realpathSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { errorMessage } from '#machinery';
import { isWithin, removeDirectory } from '#host';
import { deletedPrefix } from './directory-contents';
import { unmountTree } from './mounts';
import { deletedVolumes, describeVolumes, isVolumeFolder, pathsIn, storedVolumes } from './stored-volumes';

/** The local volumes that may be deleted: all, or the ones with these names. */
export type VolumeSelection = 'all' | readonly string[];

/**
 * The order in which entries go, so that a killed removal leaves no server without its store, and no store without its volumes or keys.
 * The last ones let a repeated command recognise the directory.
 */
const order = [
  'server',
  'store',
  'store-members',
  'store-members.json',
  '*',
  'identity',
  'cluster.json',
  'nestor.incomplete',
];

/** Why a file or directory cannot be removed, by error code. */
const reasons: Readonly<Record<string, string>> = {
  EACCES: 'no permission to change its parent directory',
  EPERM: 'the operation is not permitted',
  EBUSY: 'it is a mount point',
  EROFS: 'the file system is read-only',
};

/**
 * Removes entries of a data directory, and says which volumes it has deleted and kept. Mounted file systems and the targets of links keep
 * their data. All entries are renamed before the first is deleted, so a killed process leaves none of them half deleted under its name.
 * @returns what cannot be removed, with the reasons
 */
export async function removeData(
  root: string,
  names: readonly string[],
  selection: VolumeSelection,
  say: (line: string) => void,
): Promise<string[]> {
  const nodes = join(root, 'nodes');
  const volumes = [...new Set([...storedVolumes(nodes), ...deletedVolumes(nodes)])].filter(existsSync);
  const realVolumes = volumes.map((path) => realpathSync(path));
  const spared = volumes.filter((path) => selection !== 'all' && !selection.includes(basename(path)));
  const rank = (name: string): number => order.indexOf(order.includes(name) ? name : '*');
  const entries = names
    .filter((name) => name !== 'nodes' || spared.length === 0)
    .sort((a, b) => rank(a) - rank(b))
    .map((name) => join(root, name));
  const parts =
    spared.length > 0 && names.includes('nodes')
      ? [...agentFiles(nodes), ...volumes.filter((path) => !spared.includes(path))]
      : [];
  const realEntries = entries.filter(existsSync).map((path) => realpathSync(path));
  const mounts: string[] = [];
  for (const path of [...parts, ...entries])
    if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === false)
      mounts.push(...(await unmountTree(path)));

  const remaining: string[] = [];
  const remove = (path: string): Promise<unknown> =>
    removeDirectory(path).catch((error: unknown) => remaining.push(explainRemaining(error, path)));
  for (const path of parts) await remove(path);
  const renamed: string[] = [];
  for (const path of entries) {
    const target = join(root, deletedPrefix + randomBytes(6).toString('hex'));
    // A full disk and overlayfs may refuse the rename and allow the removal, which reports any other error.
    await rename(path, target).then(
      () => renamed.push(target),
      () => remove(path),
    );
  }
  for (const path of renamed) await remove(path);

  const disks = mounts.filter((mount) => [...realEntries, ...realVolumes].some((path) => isWithin(path, mount)));
  const kept = realVolumes.filter(existsSync);
  const deleted = realVolumes.filter((path) => !kept.includes(path) && !disks.some((disk) => isWithin(path, disk)));
  if (deleted.length > 0 && remaining.length === 0) say(`deleted the local volumes ${describeVolumes(deleted)}`);
  if (kept.length > 0) say(`kept the local volumes ${describeVolumes(kept)}`);
  for (const disk of disks) say(`kept the data of the file system that was mounted on ${disk}`);
  return remaining;
}

/** Everything in the folders of nodes except their volumes. Follows no link. */
function agentFiles(nodes: string): string[] {
  return pathsIn(nodes)
    .filter((node) => lstatSync(node).isDirectory())
    .flatMap(pathsIn)
    .filter((path) => !isVolumeFolder(path));
}

export function explainRemaining(error: unknown, path: string): string {
  const { code = '', path: failed = path } = error as NodeJS.ErrnoException;
  return `${failed} (${reasons[code] ?? errorMessage(error).split('\n')[0]})`;
}
