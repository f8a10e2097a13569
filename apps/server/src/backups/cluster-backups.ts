import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { type Writable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { type ServerAddress } from '#cluster';
import { formatBytes, systemClock, UserError } from '#machinery';
import { backupState, type BackupSummary } from '#servers-api';
import { type BackupManifest } from '#snapshot';
import { type Dialog, withInterruption } from '#terminal';
import { readLocalServer } from '../machine/local-server';
import { LockHeldError } from '../machine/store-lock';
import { describeGaps, listBackups } from './backup-catalog';
import { type BackupState, dueAt, scheduleOf } from './backup-state';
import { decrypt } from './encryption';
import { exportVolumes } from './export-volumes';
import { listOnServers } from './list-on-servers';
import { absoluteLocation, backupAt, type LocationOptions, readKey, withLocation } from './open-location';
import { takeBackup, takeStoreBackup } from './take-backup';
import { writeToParent } from './volume-command';
import { localSource } from './volume-source';
import { workerSource } from './worker-source';

type S3Options = Omit<LocationOptions, 'location'>;
type Claims = BackupManifest['volumes'];

/** What `nestor server backup` does, on the server in `dataDir`. */
export class ClusterBackups {
  constructor(
    private readonly dialog: Dialog,
    private readonly dataDir: string,
  ) {}

  /** Takes a backup, and reports its progress and what it lacks. An incomplete backup is no error: the summary has its problems. */
  async create(): Promise<BackupSummary> {
    const { say } = this.dialog;
    const server = await readLocalServer(this.dataDir);
    const summary = (await withInterruption((signal) => takeBackup(server, { say, signal })))!;
    const verdict = backupState(summary) === 'verified' ? 'Verified' : 'Incomplete backup';
    say(`${verdict} ${summary.url}: ${formatBytes(summary.bytes)}, volumes: ${summary.volumes}.`);
    for (const gap of describeGaps(summary)) this.note(`the backup ${gap}`);
    if (server.config.options.backupKeyFile === undefined)
      this.note(
        'it is not encrypted, and has all Secrets and keys; nestor server config set backupKeyFile=FILE encrypts backups',
      );
    return summary;
  }

  /** Backs up the store, keys and settings to this server's disk. */
  async createOfStore(): Promise<void> {
    const { say } = this.dialog;
    const server = await readLocalServer(this.dataDir);
    const summary = await withInterruption((signal) => takeStoreBackup(server, { say, signal }));
    say(`Verified ${summary.url}: ${formatBytes(summary.bytes)}, without the data of volumes.`);
  }

  /** Takes a backup if one is due. Started by the supervisor, which closes standard output to end it. */
  async createIfDue(): Promise<void> {
    const server = await readLocalServer(this.dataDir);
    const schedule = await scheduleOf(server);
    if (schedule === undefined) return;
    const closed = new AbortController();
    process.stdout.on('error', () => closed.abort(new UserError('the server has stopped')));
    // Only a write shows that the output is closed.
    const heartbeat = setInterval(() => process.stdout.write('\n'), 1_000);
    const isWanted = (state: BackupState): boolean => dueAt(schedule, state) <= systemClock.now();
    try {
      await withInterruption((signal) =>
        takeBackup(server, { say: this.dialog.warn, signal: AbortSignal.any([signal, closed.signal]), isWanted }),
      );
    } catch (error) {
      if (!(error instanceof LockHeldError)) throw error;
    } finally {
      clearInterval(heartbeat);
    }
  }

  /** Started by the supervisor, or by a backup for a worker. Reads the claims from standard input, and writes tar entries to standard output. */
  async sendVolumes(): Promise<void> {
    const { dataDir } = this;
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

  /** @param location a directory or `s3://bucket/prefix`. Default: the locations of the cluster's servers */
  async list(location: string | undefined, s3: S3Options): Promise<BackupSummary[]> {
    if (location === undefined) {
      const { items, warnings } = await listOnServers(await readLocalServer(this.dataDir));
      for (const warning of warnings) this.note(warning);
      return items;
    }
    if (!location.includes('://') && !existsSync(location))
      throw new UserError(`${resolve(location)} does not exist; check the path, and that its file system is mounted`);
    return withLocation({ ...s3, location: absoluteLocation(location) }, (opened) =>
      listBackups(opened, (message) => this.note(message)),
    );
  }

  /** Writes a backup to `output` as a tar archive, and leaves `output` open. It needs no server. */
  static async read(
    backup: string,
    options: S3Options & { readonly keyFile?: string },
    output: Writable,
  ): Promise<void> {
    const { url, location, name } = backupAt(backup);
    const key = await readKey(options.keyFile);
    await withLocation({ ...options, location }, (opened) =>
      pipeline(decrypt(opened.read(name), key, url), output, { end: false }),
    );
  }

  private note(message: string): void {
    this.dialog.warn(`Note: ${message}.`);
  }
}
