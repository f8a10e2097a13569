import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { errorMessage, systemClock } from '#machinery';
import { runSubcommand } from '#cluster';
import { type BackupSummary } from '#servers-api';
import { type StatusSection } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { Lifetime } from '../machine/lifetime';
import { LocalServer, LOGGER } from '../machine/local-server';
import { listBackups } from './backup-catalog';
import { type BackupState, dueAt, scheduleOf } from './backup-state';
import { storeBackups } from './take-backup';

/** The longest wait before the clock is read again, since it may have been set. */
const CHECK_MS = 600_000;
const START_MS = 60_000;

/** Saves the store and the keys on this server's own disk, on the schedule `storeBackupSchedule`. */
@Injectable()
export class StoreBackupService implements OnApplicationBootstrap {
  private failure: BackupState['attempt'];

  constructor(
    private readonly local: LocalServer,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    this.lifetime.track(this.run());
  }

  async status(): Promise<StatusSection> {
    const last = await this.last();
    const { failure } = this;
    const hasFailed = failure !== undefined && !(last !== undefined && Date.parse(last.createdAt) > failure.startedAt);
    return {
      lines: last === undefined ? [] : [`last backup of the store: ${last.url}`],
      problems: hasFailed ? [`the backup of the store failed: ${failure.error}`] : [],
    };
  }

  private async run(): Promise<void> {
    // A backup that was missed must wait until the store and the API have started.
    await this.lifetime.pause(START_MS);
    while (!this.lifetime.signal.aborted) {
      const startedAt = systemClock.now();
      try {
        const schedule = await scheduleOf(this.local, 'storeBackupSchedule');
        if (schedule === undefined) return;
        const waitMs = dueAt(schedule, { last: await this.last() }) - startedAt;
        if (waitMs <= 0) await runSubcommand(this.local.directory, ['server', 'backup', 'store'], {});
        await this.lifetime.pause(Math.min(CHECK_MS, Math.max(waitMs, 1000)));
      } catch (error) {
        this.failure = { server: this.local.self.name, startedAt, error: errorMessage(error) };
        this.logger.warn(`the backup of the store failed: ${errorMessage(error)}`);
        await this.lifetime.pause(CHECK_MS);
      }
    }
  }

  private async last(): Promise<BackupSummary | undefined> {
    return (await listBackups(storeBackups(this.local), (message) => this.logger.debug(message))).at(-1);
  }
}
