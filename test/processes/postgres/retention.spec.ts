/** @needs postgres */
import 'reflect-metadata';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { migrations } from '../../../apps/dashboard/src/database/migrations';
import { HistoryRetention } from '../../../apps/dashboard/src/history/history-retention.service';
import { systemClock } from '#machinery';
import { type Database, LocalServer, openDatabase } from '#postgres';
import { silentLogger } from '#telemetry';

const now = Date.UTC(2026, 0, 20, 12, 5);
const hour = 3_600_000;
const day = 24 * hour;
const logger = silentLogger();

describe("the dashboard's history", () => {
  const directory = mkdtempSync(join(tmpdir(), 'retention-'));
  const server = new LocalServer({ directory, clock: systemClock, logger });
  let database: Database;
  beforeAll(async () => {
    const options = { server, schema: 'dashboard', entities: [], migrations, clock: systemClock, logger };
    database = await openDatabase(options);
  });
  afterAll(async () => {
    await database.stop();
    await server.stop();
    rmSync(directory, { recursive: true });
  });

  const enforceAt = (time: number): Promise<number> => {
    const retention = { eventsMs: 30 * day, changesMs: 90 * day, metricsMs: 14 * day };
    const dependencies = { clock: { ...systemClock, now: () => time }, logger };
    return new HistoryRetention(database as never, { retention }, dependencies as never).run();
  };

  it('keeps metrics in decreasing resolution, and forgets them after two weeks', async () => {
    // A sample a minute for 15 days, with the number of the hour as CPU usage.
    await database.source.query(
      `INSERT INTO usage SELECT 60, 'Pod', 'shop', 'web', time, date_part('hour', time AT TIME ZONE 'UTC'), 1000, 500
       FROM generate_series($1::timestamptz, $2::timestamptz, '1 minute') AS time`,
      [new Date(now - 15 * day), new Date(now)],
    );
    await enforceAt(now);
    const levels = `SELECT resolution, count(*)::int, min(time) AS oldest FROM usage GROUP BY resolution ORDER BY resolution`;
    const expected = [
      { resolution: 60, count: 361, oldest: new Date(now - 6 * hour) },
      { resolution: 600, count: 287, oldest: new Date(Date.UTC(2026, 0, 18, 12, 10)) },
      { resolution: 3600, count: 335, oldest: new Date(Date.UTC(2026, 0, 6, 13)) },
    ];
    expect(await database.source.query(levels)).toEqual(expected);
    const atNine = `SELECT DISTINCT cpu, received, sent FROM usage WHERE resolution = 3600 AND date_part('hour', time AT TIME ZONE 'UTC') = 9`;
    expect(await database.source.query(atNine)).toEqual([{ cpu: 9, received: 500, sent: null }]);
    await enforceAt(now + 15 * day);
    expect(await database.source.query(levels)).toEqual([]);
  });

  it('does not average the usage of two namespaces with the same name', async () => {
    for (const [minute, cpu, uid] of [
      [1, 1, 'shop'],
      [5, 4, 'blog'],
      [6, 6, 'blog'],
    ] as const) {
      const values = [new Date(Date.UTC(2026, 0, 20, 11, 50 + minute)), cpu, uid];
      await database.source.query(
        `INSERT INTO usage VALUES (60, 'Pod', 'staging', 'web', $1, $2, 0, 0, 0, 0, $3)`,
        values,
      );
    }
    await enforceAt(now);
    const averages = await database.source.query<unknown>(
      'SELECT cpu, namespace_uid FROM usage WHERE resolution = 600',
    );
    expect(averages).toEqual([{ cpu: 5, namespace_uid: 'blog' }]);
    await database.source.query('DELETE FROM usage');
  });

  it('forgets events after 30 days', async () => {
    for (const [id, age] of [
      ['old', 31 * day],
      ['new', 29 * day],
    ] as const) {
      const time = new Date(now - age);
      await database.source.query(`INSERT INTO events VALUES ($1, $2, $2, '', '', '', '', '', '', '', 1)`, [id, time]);
    }
    await enforceAt(now);
    expect(await database.source.query('SELECT id FROM events')).toEqual([{ id: 'new' }]);
  });
});
