import { existsSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { type Writable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { errorMessage, formatBytes, systemClock, UserError } from '#machinery';
import { backupState, type BackupSummary } from '#servers-api';
import { type Dialog, withInterruption } from '#terminal';
import { readLocalServer } from '../machine/local-server';
import { LockHeldError } from '../machine/store-lock';
import { describeGaps } from './backup-catalog';
import { type BackupState, dueAt, scheduleOf } from './backup-state';
import { decrypt } from './encryption';
import { listLocation } from './list-location';
import { listOnServers } from './list-on-servers';
import {
  absoluteLocation,
  backupAt,
  isResticLocation,
  type LocationOptions,
  locationOptionsOf,
  placeOf,
  readKey,
  withLocation,
} from './open-location';
import { type BackupAccess } from './open-backup';
import { type SendRequest, sendVolumes } from './send-volumes';
import { type BackupRequest, takeBackup, takeStoreBackup } from './take-backup';

/** What `nestor server backup` does, on the server in `dataDir`. */
export class ClusterBackups {
  constructor(
    private readonly dialog: Dialog,
    private readonly dataDir: string,
  ) {}

  /** Takes a backup, and reports its progress and what it lacks. An incomplete backup is no error: the summary has its problems. */
  async create({ unlock }: Pick<BackupRequest, 'unlock'> = {}): Promise<BackupSummary> {
    const { say } = this.dialog;
    const server = await readLocalServer(this.dataDir);
    if (unlock && !isResticLocation(locationOptionsOf(server).location))
      throw new UserError('--unlock is for a restic repository, and backupLocation does not begin with restic:');
    const summary = (await withInterruption((signal) => takeBackup(server, { say, signal, unlock })))!;
    const verdict = backupState(summary) === 'verified' ? 'Verified' : 'Incomplete backup';
    const added =
      summary.addedBytes === undefined ? '' : ` of data, of which ${formatBytes(summary.addedBytes)} are new`;
    say(`${verdict} ${summary.url}: ${formatBytes(summary.bytes)}${added}, volumes: ${summary.volumes}.`);
    for (const gap of describeGaps(summary)) this.note(`the backup ${gap}`);
    if (server.config.options.backupKeyFile === undefined)
      this.note(
        'it is not encrypted, and has all Secrets and keys; nestor server config set backupKeyFile=FILE encrypts backups',
      );
    await this.noteRetentionProblem(locationOptionsOf(server));
    return summary;
  }

  private async noteRetentionProblem(options: LocationOptions): Promise<void> {
    const location = placeOf(options.location);
    if (!location.startsWith('s3://')) return;
    const problem = await withLocation({ ...options, location }, async (bucket) =>
      bucket.findRetentionProblem?.(),
    ).catch((error: unknown) => `cannot ask whether the bucket keeps deleted backups: ${errorMessage(error)}`);
    if (problem !== undefined) this.note(problem);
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
        takeBackup(server, { say: this.dialog.note, signal: AbortSignal.any([signal, closed.signal]), isWanted }),
      );
    } catch (error) {
      if (!(error instanceof LockHeldError)) throw error;
    } finally {
      clearInterval(heartbeat);
    }
  }

  /** Started by the supervisor, or by a backup for a worker. Reads the claims from standard input, and writes tar entries to standard output. */
  async sendVolumes(): Promise<void> {
    const input = (await json(process.stdin)) as SendRequest['claims'] | SendRequest;
    const request = 'claims' in input ? input : { claims: input };
    const server = await readLocalServer(this.dataDir);
    await withInterruption((signal) => sendVolumes(server, request, signal));
  }

  /** @param location default: the locations of the cluster's servers */
  async list(location: string | undefined, access: BackupAccess): Promise<BackupSummary[]> {
    if (location === undefined) {
      const { items, warnings } = await listOnServers(await readLocalServer(this.dataDir));
      for (const warning of warnings) this.note(warning);
      return items;
    }
    const absolute = absoluteLocation(location);
    const place = placeOf(absolute);
    if (isAbsolute(place) && !existsSync(place))
      throw new UserError(`${place} does not exist; check the path, and that its file system is mounted`);
    return listLocation({ ...access, location: absolute }, (message) => this.note(message));
  }

  /** Writes a backup to `output` as a tar archive, and leaves `output` open. It needs no server. */
  static async read(backup: string, options: BackupAccess, output: Writable): Promise<void> {
    const { url, location, name } = backupAt(backup);
    if (isResticLocation(url))
      throw new UserError(
        `restic itself prints the files of this backup: restic dump latest --tag backup:${name},claim:NAMESPACE/CLAIM /claims/NAMESPACE/CLAIM`,
      );
    const key = await readKey(options.keyFile);
    await withLocation({ ...options, location }, (opened) =>
      pipeline(decrypt(opened.read(name), key, url), output, { end: false }),
    );
  }

  private note(message: string): void {
    this.dialog.note(`Note: ${message}.`);
  }
}
