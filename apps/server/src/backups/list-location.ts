import { existsSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { UserError } from '#machinery';
import { backupState, type BackupSummary } from '#servers-api';
import { listBackups, parseBackupName } from './backup-catalog';
import { absoluteLocation, isResticLocation, type LocationOptions, withLocation } from './open-location';
import { type BackupAccess } from './open-backup';

/** The finished backups of all clusters in a location of either format, oldest first. */
export async function listLocation(
  options: LocationOptions,
  note: (message: string) => void,
): Promise<BackupSummary[]> {
  if (!isResticLocation(options.location)) return withLocation(options, (location) => listBackups(location, note));
  const [{ withRepository }, { listFinished, readCatalog }] = await Promise.all([
    import('./restic/repository.js'),
    import('./restic/catalog.js'),
  ]);
  return listFinished((await withRepository(options, readCatalog)) ?? []);
}

export interface BackupChoice {
  readonly url: string;
  /** All backups of the location, oldest first. Empty if the user has named the backup. */
  readonly candidates: readonly BackupSummary[];
}

/**
 * The backup that the user has named, or else the latest complete one of a location.
 * @throws UserError if the location has none
 */
export async function findBackup(
  given: string,
  access: BackupAccess,
  note: (message: string) => void,
): Promise<BackupChoice> {
  const location = absoluteLocation(given);
  if (!namesLocation(location)) return { url: location, candidates: [] };
  const candidates = await listLocation({ ...access, location }, note);
  const complete = candidates.findLast((backup) => backupState(backup) === 'verified');
  const latest = candidates.at(-1);
  if (latest === undefined) throw new UserError(`${location} has no backups; check the location`);
  if (complete === undefined)
    throw new UserError(
      `${location} has no complete backup; to restore the latest incomplete one, name it: ${latest.url}`,
    );
  return { url: complete.url, candidates };
}

function namesLocation(url: string): boolean {
  if (isResticLocation(url)) return parseBackupName(basename(url)) === undefined;
  if (!url.includes('://')) return existsSync(url) && statSync(url).isDirectory();
  return !/\/\/.+\/.*\.(tar|enc)$/.test(url);
}
