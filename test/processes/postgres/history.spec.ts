import 'reflect-metadata';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { migrations } from '../../../apps/dashboard/src/database/migrations';
import { ChangeRecorder } from '../../../apps/dashboard/src/history/change-recorder.service';
import { EventRecorder } from '../../../apps/dashboard/src/history/event-recorder.service';
import { HistoryReader } from '../../../apps/dashboard/src/history/history-reader.service';
import { HistoryController } from '../../../apps/dashboard/src/history/history.controller';
import { systemClock } from '#machinery';
import { type Database, LocalServer, openDatabase } from '#postgres';
import { silentLogger } from '#telemetry';
import { FakeCluster } from '#testing';
import { eventually } from '../../tools/eventually';
import { describeWith } from '../../tools/requirements';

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

describeWith(['postgres'], "text in the dashboard's history", () => {
  const directory = mkdtempSync(join(tmpdir(), 'history-'));
  const server = new LocalServer({ directory, clock, logger });
  let database: Database;
  let history: HistoryController;
  beforeAll(async () => {
    database = await openDatabase({ server, schema: 'dashboard', entities: [], migrations, clock, logger });
    history = new HistoryController(
      new HistoryReader(database as never),
      { mayList: () => Promise.resolve(true) } as never,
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

  it('is the same in lists and exports of events', async () => {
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

  it('is the same in lists and exports of changes', async () => {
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
