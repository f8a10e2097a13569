import { existsSync } from 'node:fs';
import { mkdir, readdir, stat, statfs, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { type DataDirectory } from '#cluster';
import {
  copyChanges,
  findProgram,
  ignoreMissing,
  markBeforeFlush,
  measureDirectory,
  readOptional,
  removeDirectory,
  syncFileSystem,
  writeFileAtomically,
} from '#host';
import { pollUntil, scaleTimeout, systemClock, UserError } from '#machinery';
import { holdHostMutex } from '#process';
import { type LocalVolume } from '#snapshot';

/** A backup's own files leave this share of the disk free. The node agent evicts pods when less than a tenth is. */
export const MIN_FREE_SHARE = 0.15;
/** Between backups, the copies are kept only while this share of the disk is free. */
const KEEP_FREE_SHARE = 0.25;
/** Longer than the time between weekly backups. */
const MAX_UNUSED_MS = 8 * 86_400_000;
/** The processes of a backup that was killed need some seconds to notice that, and to run their post hooks. */
const EARLIER_BACKUP_MS = scaleTimeout(90_000);

/** The copies of a machine's volumes, and the files that a server saves for the whole cluster. Different processes write them. */
export const cacheParts = ['volumes', 'cluster'] as const;
type CachePart = (typeof cacheParts)[number];

/** The folder only speeds up the next backup, so it is safe to delete between backups. */
export function backupCacheFolder({ nodes }: Pick<DataDirectory, 'nodes'>, node: string, part: CachePart): string {
  return join(nodes, node, 'backup-cache', part);
}

/**
 * Runs `work` with the cache of this machine, which nothing deletes meanwhile.
 * @throws UserError if another process keeps using it
 */
export async function withBackupCache<T>(folder: string, work: () => Promise<T>): Promise<T> {
  let mutex: Awaited<ReturnType<typeof holdHostMutex>>;
  await pollUntil(systemClock, { timeoutMs: EARLIER_BACKUP_MS, intervalMs: 250 }, async () => {
    mutex = await holdHostMutex(folder);
    return mutex !== undefined;
  });
  if (mutex === undefined) throw new UserError('an earlier backup still reads the volumes of this machine; try again');
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await utimes(folder, new Date(), new Date());
    return await work();
  } finally {
    await mutex.release();
  }
}

/** Deletes the cache if pods may need its room, or if backups no longer use it. */
export async function trimBackupCache(folder: string): Promise<void> {
  const found = await stat(folder).catch(ignoreMissing);
  if (found === undefined) return;
  const { bavail, blocks } = await statfs(folder);
  if (bavail >= blocks * KEEP_FREE_SHARE && systemClock.now() - found.mtimeMs < MAX_UNUSED_MS) return;
  const mutex = await holdHostMutex(folder);
  if (mutex !== undefined) await removeDirectory(folder).finally(() => mutex.release());
}

/** Copies of local volumes, which stay between backups. Pods then pause only while their latest changes are copied. */
export class LocalVolumeCopies {
  private readonly folder: string;

  /** @param cache held with `withBackupCache` */
  constructor(
    private readonly cache: string,
    private readonly signal: AbortSignal,
  ) {
    this.folder = join(cache, 'copies');
  }

  /** The same volume, with the directory of its copy. */
  copyOf(volume: LocalVolume): LocalVolume {
    return { ...volume, directory: this.directoryOf(volume.name) };
  }

  /** Deletes the copies of all other volumes. */
  async keepOnly(volumes: readonly string[]): Promise<void> {
    for (const name of (await readdir(this.folder).catch(ignoreMissing)) ?? [])
      if (!volumes.includes(name)) await this.discard(name);
  }

  /** Why these volumes can have no copies. Undefined if they can. */
  async findObstacle(volumes: readonly LocalVolume[]): Promise<string | undefined> {
    if (findProgram('rsync') === undefined) return 'rsync is not installed';
    let growth = 0;
    for (const { name, directory } of volumes) {
      const [original, copy] = await Promise.all([directory, this.directoryOf(name)].map(measureDirectory));
      growth += Math.max(0, (original?.usedBytes ?? Infinity) - (copy?.usedBytes ?? 0));
    }
    const { bavail, blocks, bsize } = await statfs(this.cache);
    if (bavail * bsize - growth >= blocks * bsize * MIN_FREE_SHARE) return undefined;
    for (const { name } of volumes) await this.discard(name);
    return 'the disk has no room for a copy';
  }

  /** Copies a volume that is in use, so that `complete` has little left to do. */
  async prepare(volume: LocalVolume): Promise<void> {
    const mark = String(markBeforeFlush(systemClock.now()));
    const file = this.markFile(volume.name);
    if (!existsSync(file)) {
      await this.discard(volume.name);
      await mkdir(this.directoryOf(volume.name), { recursive: true, mode: 0o700 });
      await writeFileAtomically(file, mark);
    }
    await syncFileSystem(volume.directory, this.signal);
    if ((await this.copyChanges(volume)) !== undefined) return;
    // After a power cut, the mark must not vouch for files that never reached the disk.
    await syncFileSystem(this.folder, this.signal);
    await writeFileAtomically(file, mark);
  }

  /**
   * Makes the copies equal to their prepared volumes.
   * @param flaws gets the reason for each copy that lacks files
   */
  async complete(volumes: readonly LocalVolume[], flaws: Map<string, string>): Promise<void> {
    for (const volume of volumes) {
      const flaw = await this.copyChanges(volume);
      if (flaw !== undefined) flaws.set(volume.name, flaw);
    }
  }

  /** @returns why the copy lacks some files, if it does */
  private async copyChanges({ name, directory }: LocalVolume): Promise<string | undefined> {
    const mark = Number(await readOptional(this.markFile(name)));
    const paths = { source: directory, target: this.directoryOf(name), scratch: join(this.cache, 'copying') };
    return copyChanges({ ...paths, mark, signal: this.signal }).catch(async (error: unknown) => {
      if (error instanceof UserError) await this.discard(name);
      throw error;
    });
  }

  private directoryOf(volume: string): string {
    return join(this.folder, volume, 'data');
  }

  private markFile(volume: string): string {
    return join(this.folder, volume, 'mark');
  }

  /** The mark goes first, so that nothing trusts a copy that is half deleted. */
  private async discard(volume: string): Promise<void> {
    await removeDirectory(this.markFile(volume));
    await removeDirectory(join(this.folder, volume));
  }
}
