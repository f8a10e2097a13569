/** @needs postgres */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type DataSource } from 'typeorm';
import { migrations as dashboard } from '../../../apps/dashboard/src/database/migrations';
import { parseQuery } from '../../../apps/logs/src/query/parse-query';
import { findLines } from '../../../apps/logs/src/search/search';
import { BlockReader } from '../../../apps/logs/src/storage/block-reader';
import { migrations as logs } from '../../../apps/logs/src/storage/migrations';
import { systemClock } from '#machinery';
import { type Database, type DatabaseOptions, LocalServer, openDatabase } from '#postgres';
import { silentLogger } from '#telemetry';

/** The migrations of each service, by the name of its schema. */
const services: Readonly<Record<string, DatabaseOptions['migrations']>> = { dashboard, logs };
/** A dump with rows of the schema after each migration, by the timestamp of the migration. */
const dumps = join(__dirname, 'schemas');

const clock = systemClock;
const logger = silentLogger();

/** Without partitions, which services create themselves. */
const describeSchema = `
  WITH partition AS (SELECT relname FROM pg_inherits JOIN pg_class ON pg_class.oid = inhrelid)
  SELECT table_name AS "table", column_name AS "column", data_type || ' ' || is_nullable AS definition
  FROM information_schema.columns
  WHERE table_schema = current_schema() AND table_name NOT IN (SELECT relname FROM partition)
  UNION ALL SELECT tablename, indexname, indexdef FROM pg_indexes
  WHERE schemaname = current_schema() AND tablename NOT IN (SELECT relname FROM partition)
  ORDER BY 1, 2`;

describe('migrations', () => {
  const directory = mkdtempSync(join(tmpdir(), 'migrations-'));
  const server = new LocalServer({ directory, clock, logger });
  afterAll(async () => {
    await server.stop();
    rmSync(directory, { recursive: true });
  });

  const open = (schema: string, migrations: DatabaseOptions['migrations']): Promise<Database> =>
    openDatabase({ server, schema, entities: [], migrations, clock, logger });
  /** @returns the rows of the dump */
  const reset = async (schema: string, dump = ''): Promise<Rows> => {
    const { source, stop } = await open('reset', []);
    await source.query(`DROP SCHEMA IF EXISTS ${schema} CASCADE; ${dump}`);
    const rows = await readRows(source, tablesOf(dump));
    await stop();
    return rows;
  };

  describe.each(Object.entries(services))('of %s', (schema, migrations) => {
    const timestampOf = ({ name }: { readonly name: string }): string => /\d+$/.exec(name)?.[0] ?? '';

    it('have a dump each (UPDATE_SCHEMAS=true writes missing ones; add rows to them)', async () => {
      for (const [index, migration] of migrations.entries()) {
        const file = join(dumps, schema, `${timestampOf(migration)}.sql`);
        if (!existsSync(file) && process.env['UPDATE_SCHEMAS'] === 'true') {
          await reset(schema);
          await (await open(schema, migrations.slice(0, index + 1))).stop();
          writeFileSync(file, dumpOf(schema, directory));
        }
        expect(existsSync(file)).toBe(true);
      }
    });

    it.each(readdirSync(join(dumps, schema)))('bring the schema of %s up to date, and keep its rows', async (file) => {
      await reset(schema);
      const fresh = await open(schema, migrations);
      const expected = await fresh.source.query<readonly object[]>(describeSchema);
      await fresh.stop();
      const dump = readFileSync(join(dumps, schema, file), 'utf8');
      const rows = await reset(schema, dump);
      const { source, stop } = await open(schema, migrations);
      expect(await source.query(describeSchema)).toEqual(expected);
      // Migrations may add columns.
      const kept = rows.map(([table, row]): readonly unknown[] => [table, expect.objectContaining(row)]);
      expect(await readRows(source, tablesOf(dump))).toEqual(kept);
      await stop();
    });
  });

  it('use a schema that an administrator has created for a user who may not', async () => {
    await reset('made', 'CREATE ROLE limited; CREATE SCHEMA made AUTHORIZATION limited');
    const address = async () => ({ ...(await server.address()), options: '-c role=limited' });
    const { source, stop } = await openDatabase({
      server: { address },
      schema: 'made',
      entities: [],
      migrations: [],
      clock,
      logger,
    });
    const rows = await source.query<unknown>(
      'SELECT current_user::text AS role, count(*)::int AS count FROM migrations',
    );
    await stop();
    expect(rows).toEqual([{ role: 'limited', count: 0 }]);
  });

  it.each(readdirSync(join(dumps, 'logs')))('keep the log lines of %s readable', async (file) => {
    await reset('logs', readFileSync(join(dumps, 'logs', file), 'utf8'));
    const { source, stop } = await open('logs', logs);
    const search = { query: parseQuery(''), below: 100, limit: 100, order: 'oldest-first' } as const;
    const { lines } = await findLines(new BlockReader(source), search, clock);
    await stop();
    expect(lines.map(({ level, text }) => `${level} ${text}`)).toEqual([
      'error ERROR connection refused',
      'info {"level":"info","status":500}',
      "unknown <b>it's</b> \0 漢字",
    ]);
  });
});

/** Each row with its table. */
type Rows = readonly (readonly [table: string, row: Readonly<Record<string, unknown>>])[];

/** The tables that have rows in a dump, except for the list of migrations. */
function tablesOf(dump: string): readonly string[] {
  const tables = [...dump.matchAll(/^INSERT INTO (\S+)/gm)].map(([, table = '']) => table);
  return [...new Set(tables)].filter((table) => !table.endsWith('.migrations'));
}

async function readRows(source: DataSource, tables: readonly string[]): Promise<Rows> {
  const rows: (readonly [string, Readonly<Record<string, unknown>>])[] = [];
  for (const table of tables) {
    const found = await source.query<readonly Readonly<Record<string, unknown>>[]>(`SELECT * FROM ${table} ORDER BY 1`);
    for (const row of found) rows.push([table, row]);
  }
  return rows;
}

/** Only the statements that create tables and rows. */
function dumpOf(schema: string, directory: string): string {
  const options = [`--schema=${schema}`, '--inserts', '--no-owner', '--no-comments', '--username=nestor', 'postgres'];
  const text = execFileSync('pg_dump', ['--host', join(directory, 'socket'), ...options], { encoding: 'utf8' });
  const isStatement = (line: string): boolean => !/^(?:$|--|\\|SET |SELECT pg_catalog\.set_config)/.test(line);
  return `${text.split('\n').filter(isStatement).join('\n')}\n`;
}
