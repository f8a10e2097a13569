import { stat } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';
import { errorMessage, systemClock, UserError } from '#machinery';
import { backupProblems, type BackupSummary } from '#servers-api';
import { ArchiveError } from '#snapshot';
import { type LocalServer } from '../machine/local-server';
import { withClusterLock } from '../machine/store-lock';
import { applyRetention, backupName, describeGaps, isBackupOf, writeSummary } from './backup-catalog';
import { type BackupProgress, type BackupState, readState, writeState } from './backup-state';
import { DirectoryLocation } from './directory-location';
import { encrypt } from './encryption';
import { type BackupLocation, type WriteChunk } from './location';
import { isResticLocation, locationOptionsOf, placeOf, readKey, withLocation } from './open-location';
import { reportRetention } from './retention';
import { savedAsArchive } from './saved-backup';
import { inspectBackup } from './stage-backup';
import { type BackupJob, summarizeBackup, writeArchive } from './write-archive';

const MAX_UNVERIFIED = 200;

export interface BackupRequest extends Pick<BackupJob, 'say' | 'signal'> {
  /** Asked under the lock, since another server may just have taken the backup. */
  readonly isWanted?: (state: BackupState) => boolean;
  /** First removes all locks of the restic repository. The cluster's own backups do not run meanwhile. */
  readonly unlock?: boolean;
}

/**
 * Writes a backup of the cluster, reads it back, applies the retention, and records the result for `nestor status`.
 * @returns undefined if it is not wanted
 * @throws UserError, or LockHeldError
 */
export function takeBackup(server: LocalServer, request: BackupRequest): Promise<BackupSummary | undefined> {
  return withClusterLock(server, 'backup', async (store, lost) => {
    const state = await readState(store, server);
    if (request.isWanted?.(state) === false) return undefined;
    const attempt = { server: server.self.name, startedAt: systemClock.now() };
    const isRestic = isResticLocation(locationOptionsOf(server).location);
    const createdAt = new Date(attempt.startedAt).toISOString();
    const name = backupName(server.cluster.name, createdAt, isRestic ? 'restic' : archiveFormatOf(server));
    const job = { name, createdAt, say: request.say, signal: AbortSignal.any([request.signal, lost]) };
    // Unfinished restic backups need no record here, because their snapshots are found by their tags.
    const unverified = [...(state.unverified ?? []), ...(isRestic ? [] : [name])].slice(-MAX_UNVERIFIED);
    const progress = { last: state.last, isOnOwnDisk: state.isOnOwnDisk, repository: state.repository, unverified };
    await writeState(store, server, { ...progress, attempt });
    try {
      if (isRestic) {
        const { backUpToRepository } = await import('./restic/back-up.js');
        const followsFailure = state.attempt?.error !== undefined || (state.last?.problems.length ?? 0) > 0;
        await backUpToRepository(server, store, job, progress, { unlock: request.unlock, followsFailure });
      } else await backUpToArchive(server, job, progress);
    } catch (error) {
      const failure = {
        ...attempt,
        error: errorMessage(error),
        isLocked: isRestic && (await isLockError(error)),
        isInterrupted: request.signal.aborted,
      };
      // Without this record, the status reports the backup as interrupted.
      await writeState(store, server, { ...progress, attempt: failure }).catch(() => undefined);
      throw error;
    }
    await writeState(store, server, { ...progress, isOnOwnDisk: await isLocationOnOwnDisk(server) });
    return progress.last;
  });
}

function backUpToArchive(server: LocalServer, job: BackupJob, progress: BackupProgress): Promise<void> {
  return withLocation({ ...locationOptionsOf(server), signal: job.signal }, async (location) => {
    const last = await writeVerified(server, location, job, 'all');
    progress.last = last;
    progress.unverified.pop();
    if (backupProblems(last).length + describeGaps(last).length === 0)
      await deleteUnverified(location, progress.unverified.splice(0), job.say);
    await reportRetention(applyRetention(location, last, server.config.options.backupRetention, job.say), job.say);
  });
}

async function isLockError(error: unknown): Promise<boolean> {
  const { ResticError } = await import('./restic/restic-process.js');
  return [error, (error as Partial<Error>).cause].some((one) => one instanceof ResticError && one.failure === 'locked');
}

/** False without a `backupLocation`, because `nestor status` already reports that backups are not set up. */
async function isLocationOnOwnDisk({ directory, config }: LocalServer): Promise<boolean> {
  const place = placeOf(config.options.backupLocation ?? '');
  return isAbsolute(place) && (await stat(place)).dev === (await stat(directory.root)).dev;
}

function archiveFormatOf({ config }: LocalServer): 'archive' | 'encrypted archive' {
  return config.options.backupKeyFile === undefined ? 'archive' : 'encrypted archive';
}

/** In the data directory, so that a server that leaves keeps no keys. */
export function storeBackups({ directory }: LocalServer): BackupLocation {
  return new DirectoryLocation(join(directory.server, 'store-backups'));
}

/**
 * Writes a backup without uploaded images and the data of volumes to this server's disk. It pauses no pod, and runs no hook.
 * @throws UserError
 */
export function takeStoreBackup(server: LocalServer, request: BackupRequest): Promise<BackupSummary> {
  const { storeBackupRetention } = server.config.options;
  return withClusterLock(server, `store backup of ${server.self.name}`, async () => {
    const location = storeBackups(server);
    const createdAt = new Date(systemClock.now()).toISOString();
    const name = backupName(server.cluster.name, createdAt, archiveFormatOf(server));
    const summary = await writeVerified(server, location, { ...request, name, createdAt }, 'store');
    const own = (await location.list()).filter((file) => isBackupOf(server.cluster.name, file));
    await deleteUnverified(location, own, request.say);
    // No older backup here has the missing volumes either, so none is to be kept for them.
    await applyRetention(location, { ...summary, missingVolumes: [] }, storeBackupRetention, request.say);
    return summary;
  });
}

async function deleteUnverified(
  location: BackupLocation,
  names: readonly string[],
  say: BackupRequest['say'],
): Promise<void> {
  const files = names.length === 0 ? [] : await location.list();
  for (const name of names.filter((one) => files.includes(one) && !files.includes(`${one}.json`))) {
    await location.delete(name);
    say(`Deleted ${name}, which was never verified.`);
  }
}

async function writeVerified(
  server: LocalServer,
  location: BackupLocation,
  job: BackupJob,
  kind: 'all' | 'store',
): Promise<BackupSummary> {
  const { name, say, signal } = job;
  const key = await readKey(server.config.options.backupKeyFile);
  // Finds a wrong bucket or wrong credentials before any container is paused.
  await location.list();
  let bytes = 0;
  const imageProblems: string[] = [];
  say(`Writing ${location.urlOf(name)}`);
  await location.write(name, (write) => {
    const counted: WriteChunk = (chunk) => {
      signal.throwIfAborted();
      bytes += chunk.length;
      return write(chunk);
    };
    const produce = (target: WriteChunk): Promise<void> =>
      writeArchive(server, job, target, { kind, onImageProblem: (problem: string) => imageProblems.push(problem) });
    return key === undefined ? produce(counted) : encrypt(key, counted, produce);
  });
  say('Reading it back');
  try {
    const written = await inspectBackup(savedAsArchive(location, name, key, signal));
    const summary = summarizeBackup(server, job, written, { url: location.urlOf(name), bytes, imageProblems });
    await writeSummary(location, summary);
    return summary;
  } catch (cause) {
    // A backup that could not be read back may well be intact.
    const isDamaged = (cause as Error).cause instanceof ArchiveError;
    if (isDamaged) await location.delete(name).catch((error: unknown) => say(`Note: ${errorMessage(error)}.`));
    const kept = isDamaged ? '' : `; ${location.urlOf(name)} is kept until the next complete backup`;
    throw new UserError(`cannot verify the backup: ${errorMessage(cause)}${kept}`, { cause });
  }
}
