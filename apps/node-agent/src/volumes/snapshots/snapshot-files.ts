import fs from 'node:fs/promises';
import path from 'node:path';
import { exists, readOptional, removeDirectory, syncPaths, writeFileAtomically } from '#host';
import { compareText } from '#machinery';
import { type LocalSnapshot } from '#volumes';
import { volumesFolder } from '../../node/volumes-directory';
import { namesIn, readRecord } from '../local-volumes';

export interface StoredSnapshot extends LocalSnapshot {
  readonly volume: string;
  /** The UID of the volume's claim at that time. */
  readonly claimUid?: string;
  /** Set if the next snapshot may share the files that have not changed since this time. See `copyChanges`. */
  readonly mark?: number;
}

/**
 * The snapshots on a node's disk. Each is a folder `VOLUME/NAME` with `data` and `info.json`. That file is written last and removed first,
 * so a snapshot that has it is complete.
 */
export class SnapshotFiles {
  /** Beside the volumes, which may be on a disk of their own, because a rollback renames folders. */
  readonly root: string;

  constructor(readonly nodeDirectory: string) {
    this.root = path.join(nodeDirectory, volumesFolder, '.snapshots');
  }

  /** Undefined if no pod has used the volume. Rejects if its directory is missing. */
  async findVolume(volume: string): Promise<string | undefined> {
    const directory = await this.locateVolume(volume);
    if (await exists(directory)) return directory;
    if ((await readRecord(this.nodeDirectory, volume)) === undefined) return undefined;
    throw new Error(`the directory ${directory} is missing`);
  }

  /** Where the volume's directory belongs. */
  async locateVolume(volume: string): Promise<string> {
    const record = await readRecord(this.nodeDirectory, volume);
    return path.resolve(this.nodeDirectory, record?.location ?? path.join(volumesFolder, volume));
  }

  dataOf(volume: string, name: string): string {
    return path.join(this.root, volume, name, 'data');
  }

  /** The copy that a rollback puts in the volume's place. */
  stagedOf(volume: string): string {
    return path.join(this.root, volume, 'staged.tmp');
  }

  scratchOf(volume: string): string {
    return path.join(this.root, volume, 'scratch.tmp');
  }

  listVolumes(): Promise<string[]> {
    return namesIn(this.root);
  }

  /** The oldest first. */
  async list(volume: string): Promise<StoredSnapshot[]> {
    const snapshots: StoredSnapshot[] = [];
    for (const name of await namesIn(path.join(this.root, volume))) {
      const info = await readOptional(this.infoOf(volume, name));
      if (info !== undefined) snapshots.push({ ...(JSON.parse(info) as StoredSnapshot), volume, name });
    }
    return snapshots.sort((a, b) => compareText(a.time, b.time));
  }

  async listAll(): Promise<StoredSnapshot[]> {
    const all: StoredSnapshot[] = [];
    for (const volume of await this.listVolumes()) all.push(...(await this.list(volume)));
    return all.sort((a, b) => compareText(a.time, b.time));
  }

  has(volume: string, name: string): Promise<boolean> {
    return exists(this.infoOf(volume, name));
  }

  /** Creates the folder of a snapshot, without `data`. Only root may enter it, because volumes can have setuid programs. */
  async begin(volume: string, name: string): Promise<void> {
    await fs.mkdir(path.join(this.root, volume, name), { recursive: true, mode: 0o700 });
  }

  /** The data must be on disk. */
  async complete({ volume, name, time, mark }: Omit<StoredSnapshot, 'claimUid'>): Promise<void> {
    const claimUid = (await readRecord(this.nodeDirectory, volume))?.claim?.uid;
    await writeFileAtomically(this.infoOf(volume, name), JSON.stringify({ time, mark, claimUid }));
    await syncPaths(path.join(this.root, volume), this.root);
  }

  async remove({ volume, name }: Pick<StoredSnapshot, 'volume' | 'name'>): Promise<void> {
    await fs.rm(this.infoOf(volume, name), { force: true });
    await removeDirectory(path.join(this.root, volume, name));
  }

  /** Removes what an interrupted request has left, and the volume's folder if it has no snapshots. */
  async removeIncomplete(volume: string): Promise<void> {
    const folder = path.join(this.root, volume);
    const complete = (await this.list(volume)).map(({ name }) => name);
    if (complete.length === 0) return removeDirectory(folder);
    for (const name of await fs.readdir(folder))
      if (!complete.includes(name)) await removeDirectory(path.join(folder, name));
  }

  private infoOf(volume: string, name: string): string {
    return path.join(this.root, volume, name, 'info.json');
  }
}
