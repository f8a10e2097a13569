/** @needs postgres */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compareText, systemClock as clock } from '#machinery';
import { type Database, LocalServer, openDatabase } from '#postgres';
import { silentLogger } from '#telemetry';
import { LogWriter, type ReceivedBatch } from '../../../apps/logs/src/ingest/log-writer';
import { parseQuery } from '../../../apps/logs/src/query/parse-query';
import { countLines } from '../../../apps/logs/src/search/histogram';
import { type FollowedLines, followLines } from '../../../apps/logs/src/search/follower';
import { findLines, type Place, type Search } from '../../../apps/logs/src/search/search';
import { Sources } from '../../../apps/logs/src/search/sources';
import { BlockReader } from '../../../apps/logs/src/storage/block-reader';
import { mergeBlocks } from '../../../apps/logs/src/storage/merge-blocks';
import { migrations } from '../../../apps/logs/src/storage/migrations';
import { Partitions } from '../../../apps/logs/src/storage/partitions';

const day = 24 * 3_600_000;
const start = Date.parse('2026-03-01T00:00:00Z');

describe('the storage of logs', () => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-logs-'));
  const server = new LocalServer({ directory, clock, logger: silentLogger() });
  let database: Database;
  let writer: LogWriter;
  let blocks: BlockReader;
  let partitions: Partitions;

  beforeAll(async () => {
    const options = { schema: 'logs', entities: [], migrations, clock, logger: silentLogger() };
    database = await openDatabase({ server, ...options });
  });
  beforeEach(async () => {
    await database.source.dropDatabase();
    await database.source.runMigrations();
    writer = new LogWriter(database.source);
    blocks = new BlockReader(database.source);
    partitions = new Partitions(database.source);
    await partitions.advance(start, Infinity);
  });
  afterAll(async () => {
    await database?.stop();
    await server.stop();
    rmSync(directory, { recursive: true });
  });

  /** Lines of a container, one every second. */
  const batch = (id: string, from: number, texts: readonly string[], second = 0): ReceivedBatch => {
    const entry = (text: string, index: number): string =>
      `${new Date(start + (second + index) * 1000).toISOString().slice(0, -1)}000000Z stdout F ${text}\n`;
    const workload = { kind: 'Pod', name: id };
    const source = { id, namespace: 'default', pod: id, podUid: id, container: 'main', workload, labels: {} };
    return { node: 'n1', source, from, entries: Buffer.from(texts.map(entry).join('')) };
  };
  const find = async (query = '', more: Partial<Search> = {}) => {
    const below = await blocks.nextNumber();
    const search = { query: parseQuery(query), below, limit: 1000, order: 'oldest-first', ...more } as const;
    return findLines(blocks, search, clock);
  };
  const texts = async (query = '', more: Partial<Search> = {}): Promise<string[]> =>
    (await find(query, more)).lines.map(({ text }) => text);

  it('stores a repeated batch once', async () => {
    const first = batch('a', 100, ['one', 'two']);
    const [position = 0] = await writer.write([first]);
    expect(position).toBe(100 + first.entries.length);
    expect(await writer.write([first, batch('a', position, ['three'], 2)])).toEqual([position, expect.any(Number)]);
    expect(await texts()).toEqual(['one', 'two', 'three']);
  });

  describe('of a name that several namespaces have had', () => {
    const at = (second: number): number => start + second * 1000;
    const blog = [{ uid: 'blog', from: at(10), until: Infinity }];
    const restoredShop = [
      { uid: 'restored', from: at(20), until: Infinity },
      { uid: 'shop', from: at(0), until: at(2) },
    ];
    const line = (text: string, second: number, namespaceUid?: string): ReceivedBatch => ({
      ...batch(text, 0, [text], second),
      namespaceUid,
    });
    // Lines without a UID are as earlier versions have stored them. The clock of shop-late's node is wrong.
    beforeEach(() =>
      writer.write([
        line('shop-old', 1),
        line('shop-late', 11, 'shop'),
        line('blog-old', 12),
        line('blog-new', 13, 'blog'),
      ]),
    );

    it.each([
      ['an administrator', undefined, ['shop-old', 'shop-late', 'blog-old', 'blog-new']],
      ['the later team', blog, ['blog-old', 'blog-new']],
      ['the earlier team after a restore', restoredShop, ['shop-old', 'shop-late']],
      ['a user of a namespace that is gone', [], []],
    ])('shows and counts for %s', async (_, incarnation, expected) => {
      const selected = await new Sources(database.source).select({ namespace: 'default' }, incarnation);
      expect(await texts('', selected)).toEqual(expected);
      for (const query of ['', 'shop OR blog']) {
        const search = { ...selected, query: parseQuery(query), until: at(100) * 1000, below: 100, buckets: 1 };
        expect((await countLines(blocks, search, clock)).counts[0]?.unknown ?? 0).toBe(expected.length);
      }
    });

    it('gives a container of an earlier version its UID with its next batch', async () => {
      await writer.write([{ ...batch('blog-old', 0, []), namespaceUid: 'shop' }]);
      const selected = await new Sources(database.source).select({ namespace: 'default' }, blog);
      expect(await texts('', selected)).toEqual(['blog-new']);
    });

    it("follows only a member's lines, and ends when the namespace is replaced", async () => {
      let exists = true;
      const membership = { incarnation: blog, isCurrent: async () => exists };
      const context = { blocks, sources: new Sources(database.source), clock, membership };
      const selection = { query: parseQuery(''), sources: { namespace: 'default' } };
      const following = followLines(context, selection, 1, AbortSignal.timeout(20_000));
      const { entries } = (await following.next()).value as FollowedLines;
      expect(entries.map(({ message }) => message)).toEqual(['blog-old', 'blog-new']);
      exists = false;
      await writer.write([line('next-team', 30)]);
      expect(await following.next()).toEqual({ done: true, value: undefined });
    });
  });

  it('returns hostile text as it was written', async () => {
    const hostile = [
      '<script>alert(1)</script>',
      '\0\u001b[2J\r',
      "'; DROP TABLE block; --",
      '$1 %s \\',
      'é'.repeat(2 ** 19),
    ];
    const written = batch('a', 0, [...hostile, 'invalid ?']);
    // A byte that UTF-8 does not have.
    written.entries[written.entries.length - 2] = 0xff;
    const expected = [...hostile, 'invalid \uFFFD'];
    await writer.write([written]);
    expect(await texts()).toEqual(expected);
    expect(await texts("'; drop")).toEqual([hostile[2]]);
    expect(await texts('"\\\\" OR é')).toEqual([hostile[3], hostile[4]]);
    expect(await texts('"\uFFFD"')).toEqual([expected.at(-1)]);
    const all = { since: start * 1000, until: (start + day) * 1000, below: 100, buckets: 1 };
    const { counts } = await countLines(blocks, { ...all, query: parseQuery('') }, clock);
    expect(counts).toEqual([{ unknown: expected.length }]);
    const stopped = new AbortController();
    const context = { blocks, sources: new Sources(database.source), clock };
    const following = followLines(context, { query: parseQuery(''), sources: {} }, 1, stopped.signal);
    const { value } = await following.next();
    stopped.abort();
    expect((value as FollowedLines).entries.map(({ message }) => message)).toEqual(expected);
  });

  it('returns fewer lines at once if they are long', async () => {
    const long = Array.from({ length: 20 }, (_, index) => `${index} ${'x'.repeat(2 ** 20)}`);
    await writer.write([batch('a', 0, long.slice(0, 10)), batch('b', 0, long.slice(10), 10)]);
    const first = await find('', { limit: 20 });
    expect(first.lines).toHaveLength(7);
    const second = await find('', { limit: 10, after: first.next! });
    const third = await find('', { limit: 10, after: second.next! });
    const found = [first, second, third].flatMap(({ lines }) => lines.map(({ text }) => text));
    expect(found).toEqual(long);
    expect(third.next).toBeUndefined();
  });

  it('pages through all lines in their order, also after small blocks were merged', async () => {
    for (let round = 0; round < 30; round++) {
      const more = Array.from({ length: 3 }, (_, index) => `${round}.${index} ${round % 2 === 0 ? 'even' : 'odd'}`);
      // Logs of an hour ago arrive late.
      await writer.write([batch('a', round * 1000, more, round), batch('b', round * 1000, more, 1000 - round)]);
    }
    const pages = async (query: string, order: Search['order']): Promise<string[]> => {
      const found: string[] = [];
      for (let after: Place | undefined, isLast = false; !isLast;) {
        const { lines, next } = await find(query, { order, limit: 7, ...(after === undefined ? {} : { after }) });
        found.push(...lines.map(({ time, text }) => `${time} ${text}`));
        [after, isLast] = [next, next === undefined];
      }
      return found;
    };
    const all = await pages('', 'oldest-first');
    expect(all).toHaveLength(180);
    expect(all.map((line) => line.split(' ')[0])).toEqual(all.map((line) => line.split(' ')[0]).sort(compareText));
    expect((await pages('', 'newest-first')).reverse()).toEqual(all);
    const even = await pages('even', 'oldest-first');
    expect(even).toEqual(all.filter((line) => line.endsWith('even')));
    // A block that is too large for the group ends it.
    await writer.write([
      batch(
        'c',
        0,
        Array.from({ length: 4096 }, (_, index) => `large ${index}`),
      ),
    ]);
    await writer.write([batch('c', 1e9, ['last'])]);
    await mergeBlocks(database.source, 0, await blocks.nextNumber());
    const [{ count }] = await database.source.query<[{ count: string }]>('SELECT count(*) FROM block');
    expect(Number(count)).toBe(3);
    expect(await pages('even', 'oldest-first')).toEqual(even);
    expect((await blocks.from(50, 1000)).map(({ first }) => first)).toEqual([1, 181]);
  });

  it('counts lines by time and level', async () => {
    await writer.write([batch('a', 0, ['ERROR x', 'INFO x', 'ERROR y', 'ERROR x'])]);
    const search = { since: start * 1000, until: (start + 3999) * 1000, below: 100, buckets: 2 };
    const { counts, isEstimated } = await countLines(blocks, { ...search, query: parseQuery('x') }, clock);
    expect(counts).toEqual([{ error: 1, info: 1 }, { error: 1 }]);
    expect(isEstimated).toBe(false);
  });

  it('removes the oldest partitions by age and by size, and forgets their containers', async () => {
    for (const number of [0, 1, 2, 3]) {
      await partitions.advance(start + number * day, Infinity);
      await writer.write([batch(`pod-${number}`, 0, [`day ${number}`])]);
    }
    const policy = { maximumAgeMs: 2 * day, maximumBytes: Infinity };
    expect(await partitions.removeOld(start + 3 * day, policy)).toBe(1);
    expect(await texts()).toEqual(['day 1', 'day 2', 'day 3']);
    expect(await partitions.removeOld(start + 3 * day, { ...policy, maximumBytes: 1 })).toBe(2);
    expect(await texts()).toEqual(['day 3']);
    expect(await database.source.query('SELECT pod FROM source')).toEqual([{ pod: 'pod-3' }]);
    // A partition that has become large gets a successor on the same day.
    await partitions.advance(start + 3 * day, 1);
    await writer.write([batch('pod-4', 0, ['later'])]);
    expect(await partitions.removeOld(start + 3 * day, { ...policy, maximumBytes: 1 })).toBe(1);
    expect(await texts()).toEqual(['later']);
  });
});
