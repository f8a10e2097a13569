import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { systemClock } from '#machinery';
import { runSubcommand } from '#cluster';
import { type BackupSummary } from '#servers-api';
import { type Logger } from '#telemetry';
import { Lifetime } from '../machine/lifetime';
import { LocalServer, LOGGER } from '../machine/local-server';
import { describeFailure, type ModuleStatus } from '../machine/module-status';
import { type RepeatedTask } from '../machine/repeated-task';
import { listBackups } from './backup-catalog';
import { type BackupState, dueAt, scheduleOf } from './backup-state';
import { storeBackups } from './take-backup';

/** The longest wait before the clock is read again, since it may have been set. */
const CHECK_MS = 600_000;
const START_MS = 60_000;

/** Saves the store and the keys on this server's own disk, on the schedule `storeBackupSchedule`. */
@Injectable()
export class StoreBackupService implements OnApplicationBootstrap {
  private task: RepeatedTask | undefined;
  private untilDueMs = CHECK_MS;

  constructor(
    private readonly local: LocalServer,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    this.task = this.lifetime.repeat({
      name: 'store-backup',
      // A backup that was missed must wait until the store and the API have started.
      firstPauseMs: START_MS,
      pauseMs: () => Math.min(CHECK_MS, Math.max(this.untilDueMs, 1000)),
      run: () => this.backUpIfDue(),
      isReportedByOwner: true,
    });
  }

  async status(): Promise<ModuleStatus> {
    const last = await findLastStoreBackup(this.local, this.logger);
    const { failure } = this.task ?? {};
    const isMadeUp = failure !== undefined && last !== undefined && Date.parse(last.createdAt) > failure.startedAt;
    return {
      lines: last === undefined ? [] : [`last backup of the store: ${last.url}`],
      problems: isMadeUp ? [] : describeFailure('store-backup-failed', this.local.self.name, failure?.message),
      details: { last } satisfies BackupState,
    };
  }

  private async backUpIfDue(): Promise<'done' | undefined> {
    // After a failure, the next attempt waits for the longest pause.
    this.untilDueMs = CHECK_MS;
    const schedule = await scheduleOf(this.local, 'storeBackupSchedule');
    if (schedule === undefined) return 'done';
    const last = await findLastStoreBackup(this.local, this.logger);
    const waitMs = dueAt(schedule, { last }) - systemClock.now();
    if (waitMs <= 0) await runSubcommand(this.local.directory, ['server', 'backup', 'store'], {});
    this.untilDueMs = waitMs;
    return undefined;
  }
}

/** The newest backup of the store on this server's disk. */
export async function findLastStoreBackup(local: LocalServer, logger: Logger): Promise<BackupSummary | undefined> {
  return (await listBackups(storeBackups(local), (message) => logger.debug(message))).at(-1);
}
