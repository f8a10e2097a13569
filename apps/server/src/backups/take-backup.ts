import { join } from 'node:path';
import { type Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import {
  asAdministrator,
  compareVersions,
  readKnownServers,
  type ServerAddress,
  storeAddressOf,
  version,
} from '#cluster';
import { packDirectory, packFile } from '#images/tar';
import { errorMessage, systemClock, UserError } from '#machinery';
import { type BackupSummary } from '#servers-api';
import { type ClusterVolume, operations } from '#servers-api/operations';
import {
  ArchiveError,
  ArchiveWriter,
  type BackupManifest,
  packKeys,
  packNodeFolders,
  packVolumeRecord,
  readArchive,
  readFromMembers,
  storeEntry,
} from '#snapshot';
import { createLogger } from '#telemetry';
import { readSavedConfig } from '../../../composition';
import { type LocalServer } from '../machine/local-server';
import { withClusterLock } from '../machine/store-lock';
import { askServer, streamFromServer } from '../machine/supervisor-client';
import { readClaimFacts } from '../volumes/unclaimed/read-claim-facts';
import { findUnclaimedData } from '../volumes/unclaimed/unclaimed-data';
import { backupProblems, applyRetention, backupName, describeGaps, isBackupOf, writeSummary } from './backup-catalog';
import { type BackupState, readState, writeState } from './backup-state';
import { listClusterVolumes, listWorkers } from '../volumes/objects/cluster-volumes';
import { DirectoryLocation } from './directory-location';
import { encrypt } from './encryption';
import { type BackupLocation, type WriteChunk } from './location';
import { locationOptionsOf, readKey, withLocation } from './open-location';
import { gapsOf, packReport, readBackup, reportFile, type ServerReport } from './read-backup';
import { packUploads } from './uploaded-images';
import { streamFromCommand } from './volume-command';
import { SILENCE_MS } from './worker-source';

const MAX_UNVERIFIED = 200;

export interface BackupRequest {
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
  /** Asked under the lock, since another server may just have taken the backup. */
  readonly isWanted?: (state: BackupState) => boolean;
  readonly skipsVolumes?: boolean;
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
    const { say } = request;
    let { last } = state;
    const createdAt = new Date(attempt.startedAt).toISOString();
    const name = backupName(server.cluster.name, createdAt, server.config.options.backupKeyFile !== undefined);
    const unverified = [...(state.unverified ?? []), name].slice(-MAX_UNVERIFIED);
    await writeState(store, server, { last, attempt, unverified });
    try {
      await withLocation({ ...locationOptionsOf(server), signal: request.signal }, async (location) => {
        last = await writeVerified(
          server,
          location,
          { name, createdAt },
          { say, signal: AbortSignal.any([request.signal, lost]) },
        );
        unverified.pop();
        if (backupProblems(last).length + describeGaps(last).length === 0)
          await deleteUnverified(location, unverified.splice(0), say);
        const deleted = await applyRetention(location, last, server.config.options.backupRetention, say).catch(
          (cause: unknown) => {
            throw new UserError(`the backup is written, but old ones remain: ${errorMessage(cause)}`, { cause });
          },
        );
        for (const old of deleted) say(`Deleted the old backup ${old}.`);
      });
    } catch (error) {
      // Without this record, the status reports the backup as interrupted.
      await writeState(store, server, { last, unverified, attempt: { ...attempt, error: errorMessage(error) } }).catch(
        () => undefined,
      );
      throw error;
    }
    await writeState(store, server, { last, unverified });
    return last;
  });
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
  const { backupKeyFile, storeBackupRetention } = server.config.options;
  return withClusterLock(server, `store backup of ${server.self.name}`, async () => {
    const location = storeBackups(server);
    const createdAt = new Date(systemClock.now()).toISOString();
    const name = backupName(server.cluster.name, createdAt, backupKeyFile !== undefined);
    const summary = await writeVerified(server, location, { name, createdAt }, { ...request, skipsVolumes: true });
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
  { name, createdAt }: Pick<BackupSummary, 'name' | 'createdAt'>,
  request: BackupRequest,
): Promise<BackupSummary> {
  const { say, signal } = request;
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
      writeArchive(server, createdAt, target, request, imageProblems);
    return key === undefined ? produce(counted) : encrypt(key, counted, produce);
  });
  say('Reading it back');
  try {
    const reports = new Map<string, ServerReport>();
    const { backup } = await readBackup(location, name, key, (archive) =>
      readArchive(archive, async ({ header, content }) => {
        signal.throwIfAborted();
        const [, node = '', file] = header.path.split('/');
        if (file === reportFile) reports.set(node, (await json(content)) as ServerReport);
      }),
    );
    for (const [node, { notes }] of reports) for (const note of notes) say(`Note: ${node}: ${note}.`);
    const volumes = [...reports.values()].flatMap(({ saved }) => saved).length;
    const gaps = gapsOf(backup, reports);
    const summary = {
      name,
      url: location.urlOf(name),
      server: server.self.name,
      createdAt,
      bytes,
      volumes,
      ...gaps,
      namespaceProblems: [...(gaps.namespaceProblems ?? []), ...imageProblems],
    };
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

async function writeArchive(
  server: LocalServer,
  createdAt: string,
  write: WriteChunk,
  { signal, skipsVolumes }: BackupRequest,
  imageProblems: string[],
): Promise<void> {
  const { directory, self, cluster } = server;
  const { name: _, ...ranges } = cluster;
  const servers = readKnownServers(directory, self);
  // Objects first: the volumes then have at least the data that the objects report.
  const store = await readFromMembers(storeAddressOf(directory, servers));
  const { volumes, unsaved } = await listForBackup(server, skipsVolumes);
  const workers = await listWorkers(server, volumes, servers);
  const archive = new ArchiveWriter(write);
  await archive.begin({
    createdAt,
    ranges,
    runtime: self.runtime,
    hasStoreMembers: true,
    machineName: self.name,
    config: readSavedConfig(directory).config,
    volumes: volumes.length,
    images: 0,
    backup: {
      version: await findDataVersion(server, servers, signal),
      servers: servers.map(({ name }) => name),
      workers: workers.map(({ name }) => name),
      volumes,
      unsaved,
    },
  });
  await archive.add(packFile(storeEntry, ...store.splice(0)));
  await archive.add(packKeys(directory.authority));
  if (!skipsVolumes) await archive.add(packUploads(directory, signal, (problem) => imageProblems.push(problem)));
  await archive.add([packDirectory('nodes')]);
  const volumesOf = ({ name }: ServerAddress): ClusterVolume[] => volumes.filter(({ node }) => node === name);
  for (const machine of [...servers, ...workers]) {
    const open = servers.includes(machine) ? openServer : openWorker;
    await archive.add(
      skipsVolumes
        ? entriesOfSkipped(machine.name, volumesOf(machine), [])
        : entriesOf(machine.name, volumesOf(machine), signal, (ended) =>
            open(server, machine, volumesOf(machine), ended),
          ),
    );
  }
  await archive.end();
}

/**
 * The version that all servers still run, if it is older than this program, and otherwise this version. So the old version can restore the
 * backup of `nestor upgrade`. A server that does not respond may have been upgraded.
 */
async function findDataVersion(
  { directory, self }: LocalServer,
  servers: readonly ServerAddress[],
  signal: AbortSignal,
): Promise<string> {
  const askVersion = ({ address }: ServerAddress): Promise<string> =>
    askServer(directory, address, operations.supervisor.status, {}, { signal }).then(
      (status) => status.version,
      () => version,
    );
  const own = await askVersion(self);
  if (compareVersions(own, version) >= 0) return version;
  return (await Promise.all(servers.map(askVersion))).every((one) => one === own) ? own : version;
}

/** After the store has gone back in time, a claim's volume may not be the one that has its latest data. */
async function listForBackup(
  server: LocalServer,
  skipsVolumes = false,
): Promise<Pick<BackupManifest, 'unsaved'> & { volumes: ClusterVolume[] }> {
  const volumes = await listClusterVolumes(server);
  if (skipsVolumes) return { volumes };
  const unclaimed = findUnclaimedData(await asAdministrator({ dataDir: server.directory.root }, readClaimFacts));
  const superseded = unclaimed.filter(({ state }) => state === 'superseded').map(({ volume }) => volume);
  return {
    volumes: volumes.map((volume) => (superseded.includes(volume.name) ? { ...volume, isSuperseded: true } : volume)),
    unsaved: unclaimed
      .filter(({ kind, state }) => kind === 'replicated' && state === 'unknown')
      .map(({ volume, claim }) => ({ name: volume, claim })),
  };
}

async function openServer(
  { directory }: LocalServer,
  { address }: ServerAddress,
  claims: readonly ClusterVolume[],
  signal: AbortSignal,
): Promise<Readable> {
  await askServer(directory, address, operations.supervisor.status, {}, { signal });
  const entries = await streamFromServer(directory, address, operations.backup.volumes, claims, {
    signal,
    timeoutMs: SILENCE_MS,
  });
  // Notices a machine that has lost its power, without waiting for `SILENCE_MS`.
  entries.socket?.setKeepAlive(true, 10_000);
  return entries;
}

/** A node may not execute commands in pods, so a child of this process runs the hooks. It runs the post hooks also if this one is killed. */
function openWorker(
  { directory }: LocalServer,
  worker: ServerAddress,
  claims: readonly ClusterVolume[],
  signal: AbortSignal,
): Promise<Readable> {
  const logger = createLogger('nestor', { level: 'warn', destination: process.stderr });
  return streamFromCommand(directory, ['server', 'backup', 'volumes'], { worker, claims }, logger, signal);
}

/** The records make pods wait after a restore, instead of starting with empty volumes. */
function entriesOfSkipped(node: string, volumes: readonly ClusterVolume[], problems: string[]): Buffer[] {
  const report = { saved: [], skipped: volumes.map(({ name }) => name), problems, notes: [] };
  return [...packNodeFolders(node), ...volumes.flatMap(packVolumeRecord), ...packReport(node, report)];
}

/** A machine that is down gets a report that says so. One that fails while it sends its volumes fails the backup. */
async function* entriesOf(
  name: string,
  volumes: readonly ClusterVolume[],
  signal: AbortSignal,
  open: (signal: AbortSignal) => Promise<Readable>,
): AsyncGenerator<Buffer> {
  const ended = new AbortController();
  let entries;
  try {
    entries = await open(AbortSignal.any([signal, ended.signal]));
  } catch (error) {
    signal.throwIfAborted();
    return yield* entriesOfSkipped(name, volumes, [errorMessage(error)]);
  }
  try {
    yield* entries as AsyncIterable<Buffer>;
  } catch (cause) {
    signal.throwIfAborted();
    throw new UserError(`${name} stopped sending its volumes (${errorMessage(cause)}); see its log`, { cause });
  } finally {
    if (!entries.readableEnded) ended.abort();
  }
}
