import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { readKnownServers, type ServerAddress } from '#cluster';
import { errorMessage, formatBytes, formatTime, systemClock, UserError } from '#machinery';
import { type BackupManifest } from '#snapshot';
import { alignColumns, type OutputOptions, printJson, reserveStandardOutput, withInterruption } from '#terminal';
import {
  absoluteLocation,
  allProblems,
  backupAt,
  askServer,
  type BackupState,
  type BackupSummary,
  decrypt,
  describeGaps,
  dueAt,
  exportVolumes,
  listBackups,
  type LocalServer,
  localSource,
  type LocationOptions,
  LockHeldError,
  readKey,
  readLocalServer,
  scheduleOf,
  takeBackup,
  takeStoreBackup,
  withLocation,
  workerSource,
  writeToParent,
} from '../../../server';

interface ServerOptions {
  readonly dataDir: string;
}

const warn = (message: string): void => console.error(`Note: ${message}.`);

/** `nestor server backup`. */
export async function createBackup({ dataDir, output }: ServerOptions & OutputOptions): Promise<void> {
  if (output === 'json') reserveStandardOutput();
  const summary = await backUp(await readLocalServer(dataDir));
  if (output === 'json') printJson(summary);
  const problems = allProblems(summary);
  if (problems.length > 0) throw new UserError(`the backup is incomplete:\n  ${problems.join('\n  ')}`);
}

/** Takes a backup, and prints its progress and what it lacks. */
export async function backUp(server: LocalServer): Promise<BackupSummary> {
  const summary = (await withInterruption((signal) => takeBackup(server, { say: console.log, signal })))!;
  console.log(`Verified ${summary.url}: ${formatBytes(summary.bytes)}, local volumes: ${summary.volumes}.`);
  for (const gap of describeGaps(summary)) warn(`the backup ${gap}`);
  if (server.config.options.backupKeyFile === undefined)
    warn('it is not encrypted, and has all Secrets and keys; set backupKeyFile in cluster.yaml to encrypt backups');
  return summary;
}

/** `nestor server backup store`. */
export async function createStoreBackup({ dataDir }: ServerOptions): Promise<void> {
  const server = await readLocalServer(dataDir);
  const summary = await withInterruption((signal) => takeStoreBackup(server, { say: console.log, signal }));
  console.log(`Verified ${summary.url}: ${formatBytes(summary.bytes)}, without the data of volumes.`);
}

/** Started by the supervisor, which closes standard output to end it. */
export async function runScheduledBackup({ dataDir }: ServerOptions): Promise<void> {
  const server = await readLocalServer(dataDir);
  const schedule = await scheduleOf(server);
  if (schedule === undefined) return;
  const closed = new AbortController();
  process.stdout.on('error', () => closed.abort(new UserError('the server has stopped')));
  // Only a write shows that the output is closed.
  const heartbeat = setInterval(() => process.stdout.write('\n'), 1_000);
  const isWanted = (state: BackupState): boolean => dueAt(schedule, state) <= systemClock.now();
  try {
    await withInterruption((signal) =>
      takeBackup(server, { say: console.error, signal: AbortSignal.any([signal, closed.signal]), isWanted }),
    );
  } catch (error) {
    if (!(error instanceof LockHeldError)) throw error;
  } finally {
    clearInterval(heartbeat);
  }
}

type Claims = BackupManifest['volumes'];

/** Started by the supervisor, or by a backup for a worker. Reads the claims from standard input, and writes tar entries to standard output. */
export async function sendVolumes({ dataDir }: ServerOptions): Promise<void> {
  const request = (await json(process.stdin)) as Claims | { worker: ServerAddress; claims: Claims };
  const { worker, claims } = 'worker' in request ? request : { worker: undefined, claims: request };
  const { directory, self, cluster } = await readLocalServer(dataDir);
  await withInterruption(async (signal) => {
    const source = worker
      ? await workerSource(directory, worker, signal)
      : await localSource(
          directory,
          { ...self, cluster: cluster.name },
          signal,
          claims.flatMap(({ name, isReplicated }) => (isReplicated ? name : [])),
        );
    await exportVolumes({ dataDir }, source, claims, writeToParent, signal);
  });
}

/** `nestor server backup list`. */
export async function showBackups(
  location: string | undefined,
  options: ServerOptions & OutputOptions & Omit<LocationOptions, 'location'>,
): Promise<void> {
  if (
    location === undefined &&
    (options.s3Endpoint ?? options.s3Region ?? options.s3CredentialsFile ?? options.s3CaFile)
  )
    throw new UserError('the --s3 flags need a location: nestor server backup list s3://bucket/prefix');
  if (location !== undefined && !location.includes('://') && !existsSync(location))
    throw new UserError(`${resolve(location)} does not exist; check the path, and that its file system is mounted`);
  const backups =
    location === undefined
      ? await backupsOfCluster(await readLocalServer(options.dataDir))
      : await withLocation({ ...options, location: absoluteLocation(location) }, (opened) => listBackups(opened, warn));
  if (options.output === 'json') return printJson(backups);
  if (backups.length === 0)
    return console.log(`There are no backups${location ? ` in ${location}` : '. Take one with nestor server backup'}.`);
  const rows = backups.map(({ createdAt, bytes: size, volumes, server, url, ...gaps }) => [
    formatTime(Date.parse(createdAt)),
    allProblems(gaps).length > 0 ? 'incomplete' : 'verified',
    formatBytes(size),
    `${volumes}/${volumes + gaps.missingVolumes.length}`,
    server,
    url,
  ]);
  console.log(alignColumns([['CREATED', 'STATE', 'SIZE', 'VOLUMES', 'SERVER', 'BACKUP'], ...rows]));
}

/** `nestor server backup read`. */
export async function printBackup(
  backup: string,
  options: Omit<LocationOptions, 'location'> & { readonly keyFile?: string },
): Promise<void> {
  if (process.stdout.isTTY) throw new UserError('this prints a tar archive; pipe it to tar, or into a file');
  const { url, location, name } = backupAt(backup);
  const key = await readKey(options.keyFile);
  await withLocation({ ...options, location }, (opened) =>
    pipeline(decrypt(opened.read(name), key, url), process.stdout, { end: false }),
  );
}

/** Asks every server, since each may have a directory of its own. */
async function backupsOfCluster({ directory, self }: LocalServer): Promise<BackupSummary[]> {
  const servers = readKnownServers(directory, self);
  const results = await Promise.allSettled(
    servers.map(({ address }) =>
      askServer<BackupSummary[]>(directory, address, 'backup/list', {}, { timeoutMs: 30_000 }),
    ),
  );
  const failures = results.flatMap((result, index) =>
    result.status === 'rejected'
      ? `cannot list the backups of ${servers[index]?.name}: ${errorMessage(result.reason)}`
      : [],
  );
  if (failures.length === servers.length) throw new UserError(failures.join('\n'));
  failures.forEach(warn);
  const found = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  return [...new Map(found.map((one) => [one.url, one])).values()].sort((a, b) =>
    a.createdAt.localeCompare(b.createdAt),
  );
}
