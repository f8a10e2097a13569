import { Injectable } from '@nestjs/common';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { type DashboardConfig } from '../config';
import { DatabaseService } from '../database/database.service';
import { RepeatedTask } from './repeated-task';

const PAUSE_MS = 10 * 60_000;

/** Resolutions of the usage in seconds, and how long each is kept. The last one is kept as long as the settings say. */
export const usageLevels = [
  { resolution: 60, keptMs: 6 * 3_600_000 },
  { resolution: 600, keptMs: 48 * 3_600_000 },
  { resolution: 3600, keptMs: Infinity },
] as const;

/**
 * The averages of complete intervals. $1: resolution, $2: resolution of the source, $3: now.
 * If two Namespace objects had a pod of the same name in one interval, only the later one gets the average.
 */
const reduce = `
  INSERT INTO usage (resolution, kind, namespace, name, time, cpu, memory, received, sent, storage, namespace_uid)
  SELECT $1::integer, kind, namespace, name, date_bin(make_interval(secs => $1), time, 'epoch') AS start,
    avg(cpu), avg(memory), avg(received), avg(sent), avg(storage), namespace_uid
  FROM usage
  WHERE resolution = $2 AND time < date_bin(make_interval(secs => $1), $3::timestamptz, 'epoch')
    AND time >= coalesce(
      (SELECT max(time) + make_interval(secs => $1) FROM usage WHERE resolution = $1 AND time > $3::timestamptz - interval '14 days'),
      '-infinity')
  GROUP BY kind, namespace, name, start, namespace_uid
  ORDER BY max(time) DESC
  ON CONFLICT DO NOTHING`;

/** Reduces the resolution of old metrics, and deletes what is older than the settings allow. */
@Injectable()
export class HistoryRetention extends RepeatedTask {
  constructor(
    private readonly database: DatabaseService,
    @InjectConfig() private readonly config: Pick<DashboardConfig, 'retention'>,
    @InjectDependencies() dependencies: ControllerDependencies,
  ) {
    super('delete old history', dependencies);
  }

  async run(): Promise<number> {
    const { source } = this.database;
    const { eventsMs, changesMs, metricsMs } = this.config.retention;
    const now = this.dependencies.clock.now();
    const before = (ms: number): Date => new Date(now - ms);
    await source.query('DELETE FROM events WHERE time < $1', [before(eventsMs)]);
    await source.query('DELETE FROM changes WHERE time < $1', [before(changesMs)]);
    for (const [index, { resolution }] of usageLevels.entries()) {
      const finer = usageLevels[index - 1];
      if (finer !== undefined) await source.query(reduce, [resolution, finer.resolution, new Date(now)]);
    }
    for (const { resolution, keptMs } of usageLevels) {
      const oldest = before(Math.min(keptMs, metricsMs));
      await source.query('DELETE FROM usage WHERE resolution = $1 AND time < $2', [resolution, oldest]);
    }
    return PAUSE_MS;
  }
}
