/** @needs postgres */
import 'reflect-metadata';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { migrations } from '../../../apps/dashboard/src/database/migrations';
import { ChangeRecorder } from '../../../apps/dashboard/src/history/change-recorder.service';
import { EventRecorder } from '../../../apps/dashboard/src/history/event-recorder.service';
import { HistoryAccess } from '../../../apps/dashboard/src/history/history-access';
import { HistoryReader } from '../../../apps/dashboard/src/history/history-reader.service';
import { HistoryController } from '../../../apps/dashboard/src/history/history.controller';
import { UsageRecorder } from '../../../apps/dashboard/src/history/usage-recorder.service';
import { resources } from '#api';
import { systemClock } from '#machinery';
import { type Database, LocalServer, openDatabase } from '#postgres';
import { continueIncarnation, restoredFromAnnotation } from '#teams';
import { silentLogger } from '#telemetry';
import { FakeCluster } from '#testing';
import { eventually } from '../../tools/eventually';

const clock = systemClock;
const logger = silentLogger();
const time = new Date().toISOString();

/** What was written, and what the history has of it. */
const hostile = [
  ['<img src=x onerror="alert(1)">', '<img src=x onerror="alert(1)">'],
  ['\0\u001b[2J\r\n\u0007\u202e', '\uFFFD\u001b[2J\r\n\u0007\u202e'],
  // What is left of text that is not UTF-8.
  ['a\uD800\uFFFD', 'a\uFFFD\uFFFD'],
  ['=1+1', '=1+1'],
  ['é'.repeat(2 ** 19), 'é'.repeat(2 ** 19)],
] as const;
const written = hostile.map(([, stored]) => stored);
const names = written.map((one) => one.slice(0, 253));

describe("the dashboard's history", () => {
  const directory = mkdtempSync(join(tmpdir(), 'history-'));
  const server = new LocalServer({ directory, clock, logger });
  let database: Database;
  let history: HistoryController;
  beforeAll(async () => {
    database = await openDatabase({ server, schema: 'dashboard', entities: [], migrations, clock, logger });
    history = new HistoryController(
      new HistoryReader(database as never),
      new HistoryAccess({ mayList: () => Promise.resolve(true) } as never, {} as never),
      { clock } as never,
    );
  });
  afterAll(async () => {
    await database.stop();
    await server.stop();
    rmSync(directory, { recursive: true });
  });

  const read = async <T>(
    what: 'events' | 'changes',
    parameters: Record<string, string> = {},
  ): Promise<readonly T[]> => {
    const response = await history[what]({} as never, parameters, {} as never);
    return [...(response as { items: readonly T[] }).items].reverse();
  };
  const exported = async (what: 'events' | 'changes', column: string): Promise<readonly string[]> => {
    const reply = { header: () => undefined };
    const file = await history[what]({} as never, { format: 'csv' }, reply as never);
    const [head = [], ...rows] = parseCsv(await text(file as Readable));
    return rows.map((row) => row[head.indexOf(column)] ?? '').reverse();
  };

  it('has the same text in lists and exports of events', async () => {
    const cluster = new FakeCluster();
    for (const [index, [message]] of hostile.entries()) {
      const metadata = { namespace: 'default', name: `e${index}`, uid: `e${index}` };
      const about = { involvedObject: { kind: 'Pod', name: message }, reason: message, message };
      const event = { apiVersion: 'v1', kind: 'Event', metadata, ...about, lastTimestamp: time };
      cluster.add(event);
    }
    const { client, informers } = cluster;
    const recorder = new EventRecorder(database as never, { client, informers, clock, logger } as never);
    recorder.onApplicationBootstrap();
    await eventually(async () => expect(await read('events')).toHaveLength(hostile.length));
    await recorder.beforeApplicationShutdown();
    const events = await read<{ message: string; name: string; reason: string }>('events');
    expect(events.map(({ message }) => message)).toEqual(written);
    expect(events.map(({ name, reason }) => [name, reason])).toEqual(names.map((name) => [name, name]));
    expect(await read('events', { name: names[0] ?? '' })).toEqual([events[0]]);
    expect(await exported('events', 'message')).toEqual(written.map(asCell));
    expect(await exported('events', 'name')).toEqual(names.map(asCell));
  });

  it('is divided into more pages if it is long', async () => {
    const insert = `INSERT INTO events SELECT 'long' || n, $1, $1, 'long', '', '', '', '', repeat('x', 1048576), '', 1
      FROM generate_series(1, 20) AS n`;
    await database.source.query(insert, [time]);
    const lengths: number[] = [];
    for (let parameters: Record<string, string> = { namespace: 'long' }; ;) {
      const response = await history.events({} as never, parameters, {} as never);
      const { items, continue: token } = response as { items: readonly object[]; continue?: string };
      lengths.push(items.length);
      if (token === undefined) break;
      parameters = { namespace: 'long', continue: token };
    }
    expect(lengths).toEqual([8, 8, 4]);
  });

  it('has the same text in lists and exports of changes', async () => {
    const path = 'metadata.annotations.note';
    const items = hostile.map(([after], index) => {
      const change = { id: `c${index}`, time, verb: 'update', resourceVersion: '1', changes: [{ path, after }] };
      const of = { group: '', resource: 'pods', subresource: '', kind: 'Pod', namespace: 'default', name: after };
      return { ...change, ...of, user: after, manager: after };
    });
    const { client } = new FakeCluster();
    const raw = (): Promise<object> => Promise.resolve({ items: items.splice(0) });
    const recorder = new ChangeRecorder(database as never, { client: { ...client, raw }, clock, logger } as never);
    recorder.onApplicationBootstrap();
    await eventually(async () => expect(await read('changes')).toHaveLength(hostile.length));
    await recorder.beforeApplicationShutdown();
    const changes = await read<{ user: string; changes: readonly object[] }>('changes');
    expect(changes.map((one) => one.changes)).toEqual(written.map((after) => [{ path, after }]));
    expect(changes.map(({ user }) => user)).toEqual(names);
    expect(await exported('changes', 'user')).toEqual(names.map(asCell));
    const cells = await exported('changes', 'changes');
    expect(cells.map((cell) => JSON.parse(cell) as unknown)).toEqual(changes.map((one) => one.changes));
  });

  describe('of a name that several namespaces have had', () => {
    const start = Math.floor(Date.parse(time) / 60_000) * 60_000 - 3_600_000;
    const at = (minute: number, ms = 0): string => new Date(start + minute * 60_000 + ms).toISOString();
    const namespace = (uid: string, minute: number, annotations = {}) => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: 'staging', uid, creationTimestamp: at(minute), annotations },
    });
    const mark = continueIncarnation(namespace('restored', 20), namespace('shop', 0), Date.parse(at(5)));
    const restoredShop = namespace('restored', 20, { [restoredFromAnnotation]: mark });
    const blog = namespace('blog', 10);
    /** @param everywhere the resources that the user may list in all namespaces */
    const controllerFor = (current: object, everywhere: readonly string[]): HistoryController => {
      const { client } = new FakeCluster().add(current);
      const mayList = async (_: unknown, listed: { namespace: string; resource: string }) =>
        listed.namespace === 'staging' || everywhere.includes(listed.resource);
      const access = new HistoryAccess({ mayList } as never, { client } as never);
      return new HistoryController(new HistoryReader(database as never), access, { clock } as never);
    };
    const namesIn = async (controller: HistoryController, what: 'events' | 'changes' | 'metrics') => {
      const response = await controller[what]({} as never, { namespace: 'staging', since: '2h' }, {} as never);
      return (response as { items: { name: string }[] }).items.map(({ name }) => name).sort();
    };
    const addChange = (name: string, when: string, uid: string | null, of = ['staging', 'configmaps', 'delete']) =>
      database.source.query(
        `INSERT INTO changes VALUES ($1, $2, '', '', $6, '', $5, '', '', $4, $1, 1, '[]', false, $3)`,
        [name, when, uid, ...of],
      );

    // Rows without a UID are as earlier versions have stored them.
    beforeAll(async () => {
      for (const [name, minute, uid] of [
        ['shop-old', 1, null],
        ['shop-late', 11, 'shop'],
        ['blog-old', 12, null],
        ['blog-new', 13, 'blog'],
      ] as const) {
        const values = [name, at(minute), uid];
        await addChange(name, at(minute), uid);
        await database.source.query(
          `INSERT INTO events VALUES ($1, $2, $2, 'staging', '', $1, '', '', '', '', 1, $3)`,
          values,
        );
        await database.source.query(
          `INSERT INTO usage VALUES (60, 'Pod', 'staging', $1, $2, 0, 0, 0, 0, 0, $3)`,
          values,
        );
      }
      // Shop's last object is deleted in the second in which blog gets the name.
      await addChange('last', at(10, 100), null);
      await addChange('staging', at(10, 700), null, ['', 'namespaces', 'create']);
    });

    it.each([
      ['the later team', blog, ['blog-new', 'blog-old']],
      ['the earlier team after a restore', restoredShop, ['shop-late', 'shop-old']],
    ])('shows %s only its own', async (_, current, expected) => {
      for (const what of ['events', 'changes', 'metrics'] as const)
        expect([what, await namesIn(controllerFor(current, []), what)]).toEqual([what, expected]);
    });

    it('shows all of a resource to a user who may list it in all namespaces', async () => {
      const controller = controllerFor(blog, ['events', 'pods']);
      expect(await namesIn(controller, 'events')).toHaveLength(4);
      expect(await namesIn(controller, 'metrics')).toHaveLength(4);
      expect(await namesIn(controller, 'changes')).toEqual(['blog-new', 'blog-old']);
      expect(await namesIn(controllerFor(blog, ['configmaps']), 'changes')).toHaveLength(5);
    });

    it('stores the UID with events and usage, also if the name changes hands before that', async () => {
      const cluster = new FakeCluster();
      const create = (uid: string) => cluster.add({ ...blog, metadata: { ...blog.metadata, name: 'turns', uid } });
      create('first');
      const pods = { items: [{ metadata: { namespace: 'turns', name: 'web' } }] };
      const raw = async ({ path }: { path: string }) => (path.endsWith('/pods') ? pods : {});
      const dependencies = { client: { raw }, informers: cluster.informers, clock, logger } as never;
      const usage = new UsageRecorder(database as never, { current: () => new Map() } as never, dependencies);
      const events = new EventRecorder(database as never, dependencies);
      for (const recorder of [usage, events]) recorder.onApplicationBootstrap();
      await usage.beforeApplicationShutdown();
      const metadata = { namespace: 'turns', name: 'e', uid: 'turns', creationTimestamp: at(10) };
      cluster.add({ apiVersion: 'v1', kind: 'Event', metadata });
      cluster.remove(resources.namespaces, 'turns');
      create('second');
      await events.beforeApplicationShutdown();
      for (const table of ['events', 'usage']) {
        const rows = await database.source.query<unknown>(
          `SELECT namespace_uid FROM ${table} WHERE namespace = 'turns'`,
        );
        expect(rows).toEqual([{ namespace_uid: 'first' }]);
      }
    });
  });
});

/** Spreadsheets evaluate cells that begin with `=` as formulas, even after invisible characters. A quote in front prevents that. */
function asCell(stored: string): string {
  return stored.startsWith('=') ? `'${stored}` : stored;
}

/** The rows of a CSV file (RFC 4180). */
function parseCsv(file: string): string[][] {
  const rows: string[][] = [[]];
  for (const [, quoted, plain = '', end] of file.slice(1).matchAll(/(?:"([^"]*(?:""[^"]*)*)"|([^",\r\n]*))(,|\r\n)/g)) {
    rows.at(-1)?.push(quoted?.replaceAll('""', '"') ?? plain);
    if (end === '\r\n') rows.push([]);
  }
  return rows.slice(0, -1);
}
