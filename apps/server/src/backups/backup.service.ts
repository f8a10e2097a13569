import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { runSubcommand } from '#cluster';
import { createProblem, machineRef, quote } from '#diagnosis';
import { errorMessage, formatTime, systemClock, UserError, waitAtMost } from '#machinery';
import { type BackupSummary } from '#servers-api';
import { type ClusterVolume } from '#servers-api/operations';
import { type KeyValueStore } from '#store';
import { type Logger } from '#telemetry';
import { Lifetime } from '../machine/lifetime';
import { LocalServer, LOGGER, readLocalServer } from '../machine/local-server';
import { type ModuleStatus } from '../machine/module-status';
import { ServerList } from '../machine/server-list';
import { ServerStore } from '../machine/server-store';
import { lockHolder } from '../machine/store-lock';
import { administratorTls, NoResponseError } from '../machine/supervisor-client';
import { describeGaps } from './backup-catalog';
import {
  type BackupDetails,
  type BackupState,
  describeState,
  describeUnsavedVolumes,
  dueAt,
  readState,
  scheduleOf,
} from './backup-state';
import { listClusterVolumes } from '../volumes/objects/cluster-volumes';
import { readOrigin } from './restore-origin';
import { awaitedMachines, expectVolumes, type Receiver, receiveVolumes } from './restored-volumes';
import { readJournal, readRestoreRecord } from './unfinished-restore';

/** What the section `backup` in a server's status says about a restore. Version 0.3.0 omits these fields. */
export interface RestoreDetails {
  readonly isRestored?: boolean;
  /** The machines whose restored volumes this server holds, or from which it has begun to take over. */
  readonly holdsFor?: readonly string[];
  /** A take-over runs, or was interrupted. A machine that joins may no longer get its volumes. */
  readonly isTakingOver?: boolean;
}

const CHECK_MS = 10_000;
const LIST_MS = 500;

/** Starts scheduled backups, and fetches restored volumes. Backups run in child processes, so that their memory is returned. */
@Injectable()
export class BackupService implements OnApplicationBootstrap {
  /** The servers that may still hold restored volumes of this one, by address, with the problem of the last attempt. */
  private readonly holders = new Map<string, string | undefined>();
  private volumes: readonly ClusterVolume[] = [];
  private listing: Promise<void> | undefined;

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly store: ServerStore,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    for (const { address } of this.servers.current().slice(1)) this.holders.set(address, undefined);
    if (!existsSync(this.local.directory.store) && this.holders.size > 0) await this.expectVolumes();
    this.lifetime.repeat({ name: 'restored-volumes', pauseMs: CHECK_MS, run: () => this.receive() });
    this.lifetime.repeat({ name: 'backup-schedule', pauseMs: CHECK_MS, run: () => this.backUpIfDue() });
  }

  private async backUpIfDue(): Promise<void> {
    const schedule = await scheduleOf(await readLocalServer(this.local.directory.root));
    if (schedule === undefined) return;
    const { state, isRunning } = await this.store.use((store) => this.readProgress(store));
    if (isRunning || dueAt(schedule, state) > systemClock.now()) return;
    // A restart would interrupt it.
    if ((await this.store.use((store) => lockHolder(store, this.local, 'upgrade'))) !== undefined) return;
    const stdout = new PassThrough().resume();
    await runSubcommand(this.local.directory, ['server', 'backup', 'scheduled'], {
      stdout,
      signal: this.lifetime.signal,
    });
  }

  private async receive(): Promise<'done' | undefined> {
    const { holders } = this;
    for (const holder of holders.keys()) {
      try {
        if (this.servers.current().some(({ address }) => address === holder))
          await receiveVolumes(this.receiver(), holder);
        holders.delete(holder);
      } catch (error) {
        // The status reports a server that is down anyway.
        holders.set(holder, error instanceof NoResponseError ? undefined : errorMessage(error));
      }
    }
    return holders.size === 0 ? 'done' : undefined;
  }

  /**
   * For the first start of a server.
   * @throws UserError if no other server responds: its pods could get empty volumes
   */
  private async expectVolumes(): Promise<void> {
    const problems: string[] = [];
    for (const server of this.holders.keys()) {
      try {
        await expectVolumes(this.receiver(), server);
        return;
      } catch (error) {
        problems.push(errorMessage(error));
      }
    }
    throw new UserError(`cannot ask the other servers which volumes are bound to this one: ${problems.join('; ')}`);
  }

  receiver(): Receiver {
    const { directory, self } = this.local;
    const { signal } = this.lifetime;
    const { logger } = this;
    const received = join(directory.server, 'received-volumes');
    return { tls: administratorTls(directory), name: self.name, nodes: directory.nodes, received, logger, signal };
  }

  async status(): Promise<ModuleStatus> {
    const { directory } = this.local;
    const server = await readLocalServer(directory.root);
    const schedule = await scheduleOf(server);
    // One connection and parallel reads keep this within the status's time limit when the servers are far apart.
    const [{ state, isRunning }, origin] = await this.store.use((store) =>
      Promise.all([this.readProgress(store), readOrigin(store, this.local)]),
    );
    const isOff = server.config.options.backupSchedule === 'off';
    const { lines: ownLines, problems, details } = describeState(state, schedule, isRunning, systemClock.now(), isOff);
    // The restored backup is only shown. The schedule counts from the restore, so that no backup is overdue or starts during it.
    const restored = state.last === undefined ? origin?.backup : undefined;
    const last = state.last ?? restored;
    const lines = restored === undefined ? ownLines : [...describeRestored(restored), ...ownLines.slice(1)];
    // `backupSchedule: off` says that the administrator backs up in another way.
    const isUnset = schedule === undefined && server.config.options.backupSchedule === undefined;
    const unsaved = isUnset ? describeUnsavedVolumes(await this.recentVolumes(), { last }, systemClock.now()) : [];
    const held = await awaitedMachines(directory);
    const { lost } = await readJournal(directory);
    const isTakingOver = lost.length > 0;
    const awaited = isTakingOver ? [] : held.map((name) => `restored volumes wait for the machine ${name}`);
    const holdsFor = [...held, ...lost];
    const { url: backup } = (await readRestoreRecord(directory)) ?? {};
    const machine = this.local.self.name;
    const interrupted = backup ? [createProblem('restore-interrupted', machineRef(machine), { backup, machine })] : [];
    const failures = [...this.holders].flatMap(([holder, error]) => {
      const evidence = quote('error', error);
      const subject = machineRef(this.local.self.name);
      return error === undefined
        ? []
        : createProblem('restored-volumes-not-received', subject, { holder }, { evidence });
    });
    const restore: RestoreDetails = { isRestored: origin !== undefined, holdsFor, isTakingOver };
    return {
      lines: [...lines, ...awaited],
      problems: [...problems, ...unsaved, ...failures, ...interrupted],
      details: { ...(details as BackupDetails), last, ...restore },
    };
  }

  /** Commands poll the status while the API starts, so this does not wait long for it. The status reports an API that is down. */
  private async recentVolumes(): Promise<readonly ClusterVolume[]> {
    this.listing ??= listClusterVolumes(this.local)
      .then(
        (volumes) => {
          this.volumes = volumes;
        },
        (err: unknown) => this.logger.debug({ err }, 'cannot list the volumes'),
      )
      .finally(() => {
        this.listing = undefined;
      });
    await waitAtMost(systemClock, LIST_MS, this.listing);
    return this.volumes;
  }

  private async readProgress(store: KeyValueStore): Promise<{ state: BackupState; isRunning: boolean }> {
    // The lock is read before and after the state, so that a backup that starts or ends meanwhile does not look as if it was killed.
    const wasRunning = (await lockHolder(store, this.local, 'backup')) !== undefined;
    const state = await readState(store, await readLocalServer(this.local.directory.root));
    return { state, isRunning: wasRunning || (await lockHolder(store, this.local, 'backup')) !== undefined };
  }
}

function describeRestored(backup: BackupSummary): string[] {
  return [
    `last backup: ${formatTime(Date.parse(backup.createdAt))}, ${backup.url}, from which the cluster was restored`,
    ...describeGaps(backup).map((gap) => `the last backup ${gap}`),
  ];
}
