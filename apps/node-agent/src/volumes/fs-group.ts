import { type Stats } from 'node:fs';
import fs from 'node:fs/promises';
import { ignoreMissing } from '#host';
import { hasStarted, type PodObject } from '../pod-model/pod-containers';

const setGroupId = 0o2000;
const readWrite = { file: 0o660, directory: 0o770 | setGroupId };
const readOnly = { file: 0o440, directory: 0o550 | setGroupId };

/**
 * Applies the pod's `fsGroup` to a volume, as the kubelet does: the group owns all files and may read them, and also
 * write them unless the volume is read-only. The setgid bit gives new files to the group, too. Permissions are only
 * added, so that a sticky bit stays. Does nothing without root.
 *
 * @param changePolicy `OnRootMismatch` skips volumes whose top directory already belongs to the group. Default: always
 * apply.
 */
export async function applyFsGroup(
  volume: string,
  { spec }: PodObject,
  { isReadOnly = false, changePolicy }: { readonly isReadOnly?: boolean; readonly changePolicy?: string } = {},
): Promise<void> {
  const gid = spec?.securityContext?.fsGroup;
  if (gid === undefined || process.getuid?.() !== 0) return;
  const added = isReadOnly ? readOnly : readWrite;
  if (changePolicy === 'OnRootMismatch' && isOwned(await fs.stat(volume), gid, added.directory)) return;
  // Only the volume's own path may be a link that is followed.
  await giveTree(await fs.realpath(volume, 'buffer'), gid, added);
}

/**
 * A restarted agent sets up the volumes of running pods again. It must keep the modes that their programs have set: PostgreSQL
 * refuses a data directory that the group may write.
 */
export function fsGroupChangePolicy(pod: PodObject): string | undefined {
  return hasStarted(pod) ? 'OnRootMismatch' : pod.spec?.securityContext?.fsGroupChangePolicy;
}

function isOwned(stat: Stats, gid: number, mode: number): boolean {
  return stat.gid === gid && stat.isDirectory() && (stat.mode & mode) === mode;
}

/** Paths are bytes, because names need not be UTF-8. One operation at a time leaves the thread pool to others. */
async function giveTree(file: Buffer, gid: number, added: typeof readWrite): Promise<void> {
  const stat = await fs.lstat(file);
  const mode = stat.isDirectory() ? added.directory : added.file;
  if (stat.gid !== gid) await giveTo(file, stat.uid, gid);
  if (stat.isSymbolicLink()) return;
  // chown(2) clears the set-user-ID and set-group-ID bits.
  if (stat.gid !== gid || (stat.mode & mode) !== mode) await fs.chmod(file, (stat.mode & 0o7777) | mode);
  if (!stat.isDirectory()) return;
  for await (const { name } of await fs.opendir(file, { encoding: 'latin1' })) {
    // Another pod may remove files meanwhile.
    await giveTree(Buffer.concat([file, Buffer.from(`/${name}`, 'latin1')]), gid, added).catch(ignoreMissing);
  }
}

/**
 * Makes a volume's directory writable for all users, since containers may run as any. Keeps the sticky bit of a tmpfs.
 */
export async function openToAll(directory: string): Promise<void> {
  const { mode } = await fs.stat(directory);
  if ((mode & 0o777) !== 0o777) await fs.chmod(directory, 0o777);
}

/**
 * Sets the owner and group of a file, without following links. If the IDs are not mapped in the user namespace of a
 * rootless node, the error says what to install.
 */
export async function giveTo(file: string | Buffer, uid: number, gid: number): Promise<void> {
  try {
    await fs.lchown(file, uid, gid);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
    throw new Error(
      `files cannot be given to user ${uid} and group ${gid}, which are not mapped in the user namespace of this node: to map more, install newuidmap (Debian: uidmap) and add a range to /etc/subuid and /etc/subgid`,
      { cause: error },
    );
  }
}
