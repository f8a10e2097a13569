/** @needs postgres */
import childProcess, { type ChildProcess, execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type MigrationInterface, type QueryRunner } from 'typeorm';
import { type Clock, systemClock } from '#machinery';
import { type Database, LocalServer, type LocalServerOptions, openDatabase } from '#postgres';
import { silentLogger } from '#telemetry';
import { FakeClock, settle } from '#testing';
import { eventually } from '../../tools/eventually';

class CreateNotes1700000000000 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    await runner.query('CREATE TABLE notes (note text NOT NULL)');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('DROP TABLE notes');
  }
}

const clock = systemClock;
const logger = silentLogger();

describe("the cluster's own PostgreSQL server", () => {
  // Longer than the path of a socket may be.
  const root = mkdtempSync(join(tmpdir(), `postgres-${'x'.repeat(100)}-`));
  const directory = join(root, 'postgres');
  const stops: (() => Promise<void>)[] = [];

  afterEach(async () => {
    for (const stop of stops.splice(0).reverse()) await stop();
  });
  afterAll(() => rmSync(root, { recursive: true }));

  function createServer(options: Partial<LocalServerOptions> = {}): LocalServer {
    const server = new LocalServer({ directory, clock, logger, ...options });
    stops.push(() => server.stop());
    return server;
  }

  /** Starts a server, whose timers then belong to `later`. */
  async function startWith(later: Clock): Promise<LocalServer> {
    let timers = clock;
    const server = createServer({ clock: { ...clock, setTimer: (ms, callback) => timers.setTimer(ms, callback) } });
    await server.address();
    timers = later;
    return server;
  }

  async function open(server: LocalServer, schema = 'notes'): Promise<Database> {
    const migrations = [CreateNotes1700000000000];
    const database = await openDatabase({ server, schema, entities: [], migrations, clock, logger });
    stops.push(() => database.stop());
    return database;
  }

  function pid(): number {
    return Number.parseInt(readFileSync(join(directory, 'data/postmaster.pid'), 'utf8'), 10);
  }

  it('starts on first use, without a TCP port, and migrates the schemas of several services and replicas', async () => {
    const server = createServer();
    expect(readdirSync(root)).toEqual([]);
    const [first, second, other] = await Promise.all([open(server), open(server), open(server, 'other')]);
    await first.source.query(`INSERT INTO notes VALUES ('kept')`);
    await expect(second.source.query('SELECT * FROM notes')).resolves.toEqual([{ note: 'kept' }]);
    await expect(other.source.query('SELECT * FROM notes')).resolves.toEqual([]);
    await expect(first.source.query('SHOW listen_addresses')).resolves.toEqual([{ listen_addresses: '' }]);
    expect(statSync(join(directory, 'socket')).mode & 0o777).toBe(0o700);
  });

  it('keeps committed rows when the server is killed, and connects again', async () => {
    const { source } = await open(createServer());
    await source.query(`INSERT INTO notes VALUES ('before the crash')`);
    const killed = pid();
    process.kill(killed, 'SIGKILL');
    await eventually(() => expect(pid()).not.toBe(killed));
    const notes = await eventually(() => source.query('SELECT * FROM notes'));
    expect(notes).toEqual([{ note: 'kept' }, { note: 'before the crash' }]);
  });

  it('ends the new server when it is stopped during a restart after a crash', async () => {
    const server = createServer();
    await server.address();
    const spawn = jest.spyOn(childProcess, 'spawn');
    try {
      process.kill(pid(), 'SIGKILL');
      // Finds the process in the same turn of the event loop.
      while (spawn.mock.calls.length === 0) await settle();
      await server.stop();
      const child = spawn.mock.results[0]?.value as ChildProcess;
      expect(child.exitCode ?? child.signalCode).not.toBeNull();
    } finally {
      spawn.mockRestore();
    }
  });

  it('starts no new server when it is stopped before a restart', async () => {
    const timers = new FakeClock();
    const server = await startWith(timers);
    const spawn = jest.spyOn(childProcess, 'spawn');
    const setTimer = jest.spyOn(timers, 'setTimer');
    try {
      process.kill(pid(), 'SIGKILL');
      await eventually(() => expect(setTimer).toHaveBeenCalled());
      await server.stop();
      await timers.advance(60_000);
      expect(spawn).not.toHaveBeenCalled();
    } finally {
      spawn.mockRestore();
    }
  });

  it('empties a log that exceeds 10 MiB while the server runs', async () => {
    const setTimer: Clock['setTimer'] = (ms, callback) => clock.setTimer(ms === 60_000 ? 10 : ms, callback);
    await createServer({ clock: { ...clock, setTimer } }).address();
    const log = join(directory, 'postgres.log');
    writeFileSync(log, Buffer.alloc(11 << 20));
    await eventually(() => expect(statSync(log).size).toBeLessThan(1 << 20));
  });

  it('replaces the server of a process that was killed', async () => {
    await startWith(new FakeClock());
    const orphan = pid();
    const { source } = await open(createServer());
    await expect(source.query('SELECT count(*)::int FROM notes')).resolves.toEqual([{ count: 2 }]);
    expect(() => process.kill(orphan, 0)).toThrow('ESRCH');
  });

  it('ignores the process id of a stale file that now belongs to another process', async () => {
    const other = process.ppid;
    writeFileSync(join(directory, 'data/postmaster.pid'), `${other}\n/elsewhere\n1700000000\n5432\n\n\n1 1\nready\n`);
    await open(createServer());
    expect(pid()).not.toBe(other);
    expect(() => process.kill(other, 0)).not.toThrow();
  });

  it('refuses data of another major version', async () => {
    const file = join(directory, 'data/PG_VERSION');
    const version = readFileSync(file, 'utf8');
    writeFileSync(file, '9\n');
    await expect(createServer().address()).rejects.toThrow('the data is from PostgreSQL 9');
    writeFileSync(file, version);
  });

  it('reports a failed start, and tries again on the next use', async () => {
    const file = join(directory, 'data/postgresql.auto.conf');
    writeFileSync(file, 'no_such_setting = 1');
    const server = createServer();
    await expect(server.address()).rejects.toThrow(/does not start; look at .*postgres.log \(exit code 1\)/);
    writeFileSync(file, '');
    await open(server);
  });

  it('leaves no process behind', async () => {
    const server = createServer();
    await server.address();
    await server.stop();
    expect(execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' })).not.toContain(root);
    expect(readdirSync(join(directory, 'data'))).not.toContain('postmaster.pid');
  });
});
