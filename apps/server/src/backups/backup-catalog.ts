import { readAtMost, UserError } from '#machinery';
import { type BackupGaps, type BackupSummary } from '#servers-api';
import { type BackupLocation } from './location';
import { findExpired } from './retention';

/** Each text continues a sentence that begins with the backup. */
export function describeGaps({ missingVolumes, partialVolumes = [] }: BackupGaps): string[] {
  return [
    ...missingVolumes.map((volume) => `lacks the volume ${volume}`),
    ...partialVolumes.map((volume) => `has an incomplete copy of the volume ${volume}`),
  ];
}

/** A backup, its summary, or the draft of either. */
const ownFile = /^(nestor-([0-9a-f]{8})-\d{8}T\d{9}Z\.tar(?:\.enc)?)(\.json)?(\.part)?$/;
const MAX_SUMMARY_BYTES = 8 << 20;

/** The name of a backup in either format. */
const anyName = /^nestor-([0-9a-f]{8})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(\d{3})Z(?:\.tar(?:\.enc)?)?$/;
const extensions = { restic: '', archive: '.tar', 'encrypted archive': '.tar.enc' };

/** The names of one cluster sort by time. */
export function backupName(cluster: string, createdAt: string, format: keyof typeof extensions): string {
  return `nestor-${cluster}-${createdAt.replace(/[-:.]/g, '')}${extensions[format]}`;
}

/** Undefined if Nestor gives no backup this name. */
export function parseBackupName(name: string): { readonly cluster: string; readonly createdAt: string } | undefined {
  const [, cluster, year, month, day, hour, minute, second, milliseconds] = anyName.exec(name) ?? [];
  if (cluster === undefined) return undefined;
  return { cluster, createdAt: `${year}-${month}-${day}T${hour}:${minute}:${second}.${milliseconds}Z` };
}

export function isBackupOf(cluster: string, name: string): boolean {
  return parseBackupName(name)?.cluster === cluster;
}

export function writeSummary(location: BackupLocation, summary: BackupSummary): Promise<void> {
  return location.write(`${summary.name}.json`, (write) => write(Buffer.from(`${JSON.stringify(summary, null, 2)}\n`)));
}

/** The verified backups of all clusters in a location, oldest first. */
export async function listBackups(location: BackupLocation, note: (message: string) => void): Promise<BackupSummary[]> {
  const files = new Set(await location.list());
  const summaries: BackupSummary[] = [];
  for (const name of files) {
    if (ownFile.exec(name)?.[1] !== name) continue;
    if (!files.has(`${name}.json`)) {
      note(`${location.urlOf(name)} has no record of a verification, so it is neither listed nor deleted`);
      continue;
    }
    const tooLarge = (): Error => new UserError(`${location.urlOf(name)}.json is too large`);
    const summary = parseSummary(await readAtMost(location.read(`${name}.json`), MAX_SUMMARY_BYTES, tooLarge));
    if (summary === undefined)
      note(`${location.urlOf(name)}.json is damaged, so its backup is neither listed nor deleted`);
    else summaries.push({ ...summary, name, url: location.urlOf(name) });
  }
  // A file named `config` marks a restic repository, so the user has probably left out the prefix `restic:`.
  if (summaries.length === 0 && files.has('config'))
    note(`${location.urlOf('')} seems to be a restic repository; write restic: before it`);
  return summaries.sort((a, b) => a.createdAt.localeCompare(b.createdAt));
}

/**
 * Deletes the archives of `newest`'s cluster that have expired, and the drafts of killed backups. It spares archives that have no summary.
 * @returns the names of the deleted backups
 */
export async function applyRetention(
  location: BackupLocation,
  newest: BackupSummary,
  keep: number,
  note: (message: string) => void,
): Promise<string[]> {
  const clusterOf = (name: string): string | undefined => ownFile.exec(name)?.[2];
  const isOwn = (name: string): boolean => clusterOf(name) === clusterOf(newest.name);
  const others = (await listBackups(location, note)).filter(({ name }) => isOwn(name) && name !== newest.name);
  const expired = findExpired(others, newest, { last: keep });
  const drafts = (await location.list()).filter((name) => isOwn(name) && name.endsWith('.part'));
  for (const name of [...expired.flatMap((one) => [one, `${one}.json`]), ...drafts]) await location.delete(name);
  return expired;
}

function parseSummary(bytes: Buffer): BackupSummary | undefined {
  try {
    const found = JSON.parse(bytes.toString()) as Partial<BackupSummary> | null;
    const isComplete =
      typeof found?.createdAt === 'string' && [found.problems, found.missingVolumes].every(Array.isArray);
    return isComplete ? (found as BackupSummary) : undefined;
  } catch {
    return undefined;
  }
}
