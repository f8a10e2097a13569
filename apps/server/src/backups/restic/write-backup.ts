import { mkdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { measureDirectory, withFolderView } from '#host';
import { errorMessage, systemClock, UserError } from '#machinery';
import { backupProblems, type BackupSummary } from '#servers-api';
import { readArchive } from '#snapshot';
import { type LocalServer } from '../../machine/local-server';
import { isBackupOf } from '../backup-catalog';
import { type RepositoryState } from '../backup-state';
import { DirectoryLocation } from '../directory-location';
import { findExpired, type RetentionPolicy } from '../retention';
import { withBackup } from '../open-backup';
import { inspectBackup } from '../stage-backup';
import { backupCacheFolder, withBackupCache } from '../volume-copies';
import { type BackupJob, summarizeBackup, writeArchive } from '../write-archive';
import { type CatalogEntry, clusterArchive, clusterFolder, listFinished, readCatalog, tagsOfCluster } from './catalog';
import { planRead } from './read-cycle';
import { type ResticRepository } from './repository';
import { ResticError } from './restic-process';
import { savedInRepository } from './saved-in-repository';
import { stageImages } from './stage-images';

/** A prune reads the folders of all snapshots, and uploads packs again. */
const PRUNE_EVERY_MS = 20 * 3_600_000;

/** Takes one backup into a restic repository. The caller holds the cluster's lock of backups, and saves `state` whatever the outcome. */
export class ResticBackup {
  private catalog: readonly CatalogEntry[] = [];

  constructor(
    private readonly server: LocalServer,
    private readonly repository: ResticRepository,
    private readonly job: BackupJob,
    public state: RepositoryState,
  ) {}

  /**
   * Has each machine upload its volumes, checks the repository, and then writes the snapshot that makes the backup count.
   * @param create is called if there is no repository
   */
  async write(create: () => Promise<void>): Promise<BackupSummary> {
    const { server, repository, job } = this;
    // This also finds a wrong key before any container is paused.
    const isNew = (await readCatalog(repository)) === undefined;
    await repository.requireReserve();
    if (isNew) await create();
    const url = `${repository.location}/${job.name}`;
    job.say(`Writing ${url}`);
    const cache = backupCacheFolder(server.directory, server.self.name, 'cluster');
    const { id, addedBytes } = await withBackupCache(cache, () =>
      this.writeSnapshots(cache, url).finally(() => rm(join(cache, clusterFolder, clusterArchive), { force: true })),
    );
    const [catalog = []] = await Promise.all([
      readCatalog(repository),
      savedInRepository(repository, url, id).read((archive) => readArchive(archive)),
    ]).catch(async (cause: unknown) => {
      await repository.forget([id]).catch((error: unknown) => job.say(`Note: ${errorMessage(error)}.`));
      throw new UserError(`cannot verify the backup: ${errorMessage(cause)}`, { cause });
    });
    this.catalog = catalog;
    const summary = listFinished(catalog).find(({ name }) => name === job.name);
    if (summary === undefined)
      throw new UserError(`${repository.location} does not list the backup that it has accepted`);
    return { ...summary, addedBytes };
  }

  /**
   * Forgets this cluster's expired backups, and after a complete one also its unfinished ones. Does nothing in a damaged repository.
   * @param mayPrune false while a restore may read the packs that a prune would move
   * @returns the names of the expired backups
   */
  async applyRetention(newest: BackupSummary, policy: RetentionPolicy, mayPrune: boolean): Promise<string[]> {
    if (this.state.damage !== undefined) return [];
    const isComplete = backupProblems(newest).length + newest.missingVolumes.length === 0;
    const expired = await this.forgetExpired(newest, policy, isComplete);
    const isPruneDue = Math.abs(systemClock.now() - (this.state.prunedAt ?? 0)) >= PRUNE_EVERY_MS;
    if (mayPrune && isPruneDue) await this.prune();
    return expired;
  }

  /**
   * Applies the retention before a backup, and prunes at once. Unfinished backups stay, because the next one can use their data.
   * @returns the names of the expired backups
   */
  async makeRoom(policy: RetentionPolicy): Promise<string[]> {
    if (this.state.damage !== undefined) return [];
    this.catalog = (await readCatalog(this.repository)) ?? [];
    const newest = listFinished(this.listOwn()).at(-1);
    if (newest === undefined) return [];
    const expired = await this.forgetExpired(newest, policy, false);
    await this.prune();
    return expired;
  }

  /**
   * Call it after a backup that has failed or is incomplete. If restic was stopped at the disk's reserve, its upload is in no snapshot, and would
   * keep the disk almost full. This deletes no snapshot.
   */
  async discardStoppedUpload(): Promise<void> {
    if (this.state.damage !== undefined || !(await this.repository.isNearReserve())) return;
    if ((await readCatalog(this.repository)) === undefined) return;
    this.state = { ...this.state, hasUnusedData: true };
    await this.prune();
  }

  private listOwn(): CatalogEntry[] {
    return this.catalog.filter(({ name }) => isBackupOf(this.server.cluster.name, name));
  }

  private async forgetExpired(
    newest: BackupSummary,
    policy: RetentionPolicy,
    alsoUnfinished: boolean,
  ): Promise<string[]> {
    const others = this.listOwn().filter(({ name }) => name !== newest.name);
    const expired = findExpired(listFinished(others), newest, policy);
    const unwanted = others.filter(({ name, finished }) => (finished ? expired.includes(name) : alsoUnfinished));
    await this.repository.forget(unwanted.flatMap(({ snapshots }) => snapshots.map(({ id }) => id)));
    if (unwanted.length > 0) this.state = { ...this.state, hasUnusedData: true };
    return expired;
  }

  private async prune(): Promise<void> {
    if (!this.state.hasUnusedData) return;
    this.job.say('Removing the data that no backup has');
    await this.repository.prune();
    this.state = { ...this.state, prunedAt: systemClock.now(), hasUnusedData: false };
  }

  private async writeSnapshots(cache: string, url: string): Promise<{ id: string; addedBytes: number }> {
    const { server, repository, job } = this;
    const folder = join(cache, clusterFolder);
    const file = join(folder, clusterArchive);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await rm(`${file}.part`, { force: true });
    const imageProblems: string[] = [];
    const images = join(folder, 'uploads');
    const saveImages = (): Promise<string[]> =>
      stageImages(server.directory, images, job.signal, (problem) => imageProblems.push(problem));
    await new DirectoryLocation(folder, 'free space').write(clusterArchive, (write) =>
      writeArchive(server, job, write, { kind: 'restic', saveImages }),
    );
    const written = await withBackup(file, { signal: job.signal }, inspectBackup);
    const problems = await this.checkPart();
    const reports = [...written.reports.values()];
    const stored = reports.flatMap((report) => Object.values(report.stored ?? {}));
    const ownBytes = (await stat(file)).size + ((await measureDirectory(images))?.usedBytes ?? 0);
    const bytes = stored.reduce((sum, volume) => sum + volume.bytes, ownBytes);
    const summary = summarizeBackup(server, job, written, { url, bytes, imageProblems });
    const needed = [...new Set(stored.map(({ snapshot }) => snapshot))];
    const tags = tagsOfCluster({ ...summary, problems: [...summary.problems, ...problems] }, needed);
    // Creating a hard link changes a blob's ctime. With --ignore-inode, restic does not read the blob again for that.
    const { id, addedBytes, errors } = await withFolderView(
      join(cache, 'view'),
      new Map([[clusterFolder, folder]]),
      (view) => repository.saveView(view, { host: server.self.name, tags }, ['--ignore-inode']),
    );
    if (errors !== undefined) {
      await repository.forget([id]);
      throw new UserError(`restic cannot read the files in ${folder}: ${errors.slice(0, 500)}`);
    }
    return { id, addedBytes: reports.reduce((sum, report) => sum + (report.addedBytes ?? 0), addedBytes) };
  }

  /** After damage, the cycle does not go on, so that each backup reads the same part until it is intact. @returns problems of the backup */
  private async checkPart(): Promise<string[]> {
    const { cycle, damage, reportedDamage } = this.state;
    if (reportedDamage === 'confirmed') return [damage!];
    const { subset: due, next } = planRead(cycle, systemClock.now());
    const subset = reportedDamage === 'unchecked' ? { part: 1, parts: 1 } : due;
    this.job.say(`Checking the repository, and reading part ${subset.part} of ${subset.parts} of its data`);
    try {
      await this.repository.check(subset.part, subset.parts);
      this.state = { ...this.state, cycle: next, damage: undefined, reportedDamage: undefined };
      return [];
    } catch (error) {
      if (!(error instanceof ResticError && error.failure === 'damaged')) throw error;
      this.state = { ...this.state, damage: error.message, reportedDamage: reportedDamage && 'confirmed' };
      return [error.message];
    }
  }
}
