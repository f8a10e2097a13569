import fs from 'node:fs/promises';
import path from 'node:path';
import { exists, ignoreCodes, readPrivateFile, writeFileAtomically } from '#host';
import { Semaphore } from '#machinery';
import {
  type ClaimIdentity,
  type LocalRecord,
  type LocalSnapshot,
  missingVolumeMark,
  supersededMark,
  whySuperseded,
} from '#volumes';
import { volumesFolder } from '../node/volumes-directory';
import { openToAll } from './fs-group';

/** Has a `UsedVolume` for each volume that a pod has had. Not in `volumesFolder`, which may be a disk that is not mounted. */
export const recordsFolder = 'volume-records';

export interface UsedVolume extends LocalRecord {
  /** The path in the PersistentVolume. */
  readonly path?: string;
  /** Where the data is. Relative to the node's directory if it is inside, so that it may move with the data directory. */
  readonly location?: string;
  /** No pod may mount the volume, because it is being returned to a snapshot. */
  readonly rollback?: {
    /** In milliseconds. The rollback is called off then, unless it has `kept`. */
    readonly heldUntil: number;
    /** The snapshot that the volume's present state becomes. Set when the folders begin to move. */
    readonly kept?: LocalSnapshot;
  };
}

/** Pod workers and the requests of the controller change the same records. */
const updates = new Semaphore(1);

/**
 * The directory of a volume of the class `local-path`, which is created at its first use. The path in a PersistentVolume cannot
 * change, so it is outdated after the data directory has moved. Rejects if the volume may have had data and its directory is missing,
 * or if its data is superseded.
 */
export async function locateLocalVolume(
  nodeDirectory: string,
  volume: { readonly name: string; readonly path: string; readonly size?: string; readonly wasUsed: boolean },
  claim: ClaimIdentity,
): Promise<string> {
  const own = path.resolve(nodeDirectory, volumesFolder, volume.name);
  const superseded = whySuperseded(volume.name, claim, await readRecords(nodeDirectory));
  if (superseded !== undefined)
    throw new Error(`the claim ${claim.name} ${supersededMark}: ${superseded}; see nestor status`);
  const record = await readRecord(nodeDirectory, volume.name);
  if (record?.rollback !== undefined) throw new Error(`the claim ${claim.name} is being returned to a snapshot`);
  const recorded = record?.path === volume.path ? record.location : undefined;
  const directory = path.resolve(nodeDirectory, recorded ?? ((await exists(volume.path)) ? volume.path : own));
  if (!(await exists(directory))) {
    if (recorded !== undefined || volume.wasUsed || volume.path !== own) {
      throw new Error(
        `the directory ${directory} ${missingVolumeMark(volume.name)}: restore it, or create it to start with an empty volume`,
      );
    }
    // Keeps other users of the host out.
    await fs.mkdir(path.dirname(directory), { recursive: true, mode: 0o750 });
    await fs.mkdir(directory, { recursive: true });
  }
  // Containers may run as any user.
  if (await isEmpty(directory)) await openToAll(directory);
  const location = recorded ?? (directory === own ? path.join(volumesFolder, volume.name) : directory);
  const update = updateRecord(nodeDirectory, volume.name, (old) => ({
    ...old,
    path: volume.path,
    location,
    claim,
    size: volume.size,
  }));
  // A volume that was used before must also start on a full disk.
  await (recorded === undefined ? update : update.catch(ignoreCodes('ENOSPC')));
  return directory;
}

async function isEmpty(directory: string): Promise<boolean> {
  for await (const _ of await fs.opendir(directory)) return false;
  return true;
}

export async function readRecord(nodeDirectory: string, name: string): Promise<UsedVolume | undefined> {
  const text = await readPrivateFile(path.join(nodeDirectory, recordsFolder, name));
  return text === undefined ? undefined : (JSON.parse(text) as UsedVolume);
}

/** Leaves out records that cannot be read, so that they stop only the pods of their own volume. */
export async function readRecords(nodeDirectory: string): Promise<Record<string, UsedVolume>> {
  const records: Record<string, UsedVolume> = {};
  for (const name of await namesIn(path.join(nodeDirectory, recordsFolder))) {
    const record = await readRecord(nodeDirectory, name).catch(() => undefined);
    if (record) records[name] = record;
  }
  return records;
}

export function updateRecord(
  nodeDirectory: string,
  name: string,
  change: (record: UsedVolume) => UsedVolume,
): Promise<void> {
  return updates.run(async () => {
    const record = (await readRecord(nodeDirectory, name)) ?? {};
    const text = JSON.stringify(change(record));
    if (text === JSON.stringify(record)) return;
    await fs.mkdir(path.join(nodeDirectory, recordsFolder), { recursive: true, mode: 0o750 });
    await writeFileAtomically(path.join(nodeDirectory, recordsFolder, name), text);
  });
}

/** Whether the name can be that of a volume. Others could lead to another directory. */
export function isVolumeName(name: string): boolean {
  return /^[a-z0-9][a-z0-9.-]*$/.test(name) && !name.endsWith('.tmp');
}

export async function namesIn(folder: string): Promise<string[]> {
  return ((await fs.readdir(folder).catch(ignoreCodes('ENOENT'))) ?? []).filter(isVolumeName).sort();
}
