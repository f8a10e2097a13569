import { once } from 'node:events';
import http from 'node:http';
import { type AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { systemClock } from '#machinery';
import { FakeClock, settle } from '#testing';
import { type LogEntry } from '../search/entry';
import { Connection } from './connection';
import { type ForwardedLine, Unavailable } from './destination';
import { Elasticsearch } from './elasticsearch';
import { Loki } from './loki';

interface Received {
  readonly path: string | undefined;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
}

type Reply = readonly [status: number, body: string, headers?: Readonly<Record<string, string>>];

/** A server on loopback that responds with `reply`. */
class MockServer {
  readonly requests: Received[] = [];
  reply: (request: Received) => Reply = () => [204, ''];
  private readonly server = http.createServer((request, response) => {
    void buffer(request).then((bytes) => {
      const { url: path, headers } = request;
      const received = { path, headers, body: gunzipSync(bytes).toString('utf8') };
      this.requests.push(received);
      const [status, body, more = {}] = this.reply(received);
      response.writeHead(status, more).end(body);
    });
  });

  async start(): Promise<string> {
    this.server.listen(0, '127.0.0.1');
    await once(this.server, 'listening');
    return `http://user:secret@127.0.0.1:${(this.server.address() as AddressInfo).port}/prefix/`;
  }

  stop(): void {
    this.server.close();
    this.server.closeAllConnections();
  }
}

const entry: LogEntry = {
  time: '2026-12-23T10:00:00.000001Z',
  namespace: 'shop',
  pod: 'web-1',
  container: 'main',
  node: 'n1',
  workload: 'Deployment/web',
  stream: 'stdout',
  level: 'error',
  message: '<b>\u001b"\0',
};
const line = (number: number, message = entry.message): ForwardedLine => ({
  entry: { ...entry, message },
  id: `db-${number}`,
  nanoseconds: `1798020000000001${String(number).padStart(3, '0')}`,
});

describe('forwarding', () => {
  const { signal } = new AbortController();
  let mock: MockServer;
  let connection: Connection;
  beforeEach(async () => {
    mock = new MockServer();
    connection = new Connection({ url: await mock.start() });
  });
  afterEach(() => {
    connection.close();
    mock.stop();
  });

  describe('to Elasticsearch', () => {
    /** Checks the documented format: each operation is a line, followed by a line with the document. */
    const idsOf = ({ path, headers, body }: Received): string[] => {
      expect(path).toBe('/prefix/_bulk');
      expect(headers).toMatchObject({ 'content-type': 'application/x-ndjson', authorization: expect.any(String) });
      expect(body.endsWith('\n')).toBe(true);
      const lines = body
        .trimEnd()
        .split('\n')
        .map((text) => JSON.parse(text) as Record<string, unknown>);
      return lines.flatMap((operation, index) => {
        if (index % 2 === 1) return [];
        const create = operation['create'] as { _index: string; _id: string };
        expect(create._index).toBe('nestor-logs-2026.12.23');
        expect(lines[index + 1]).toMatchObject({ '@timestamp': entry.time, kubernetes: { pod: { name: 'web-1' } } });
        return [create._id];
      });
    };
    const response = (statuses: readonly number[]): Reply => {
      const items = statuses.map((status) => ({
        create: { status, ...(status < 300 ? {} : { error: { type: 'some_exception', reason: 'why' } }) },
      }));
      return [200, JSON.stringify({ took: 1, errors: statuses.some((status) => status >= 300), items })];
    };

    it('repeats only the lines for which there was no capacity, and reports those that are refused', async () => {
      const clock = new FakeClock();
      mock.reply = (request) => response(idsOf(request).length === 4 ? [201, 429, 400, 409] : [201]);
      const sending = new Elasticsearch(connection, 'nestor-logs', clock).send(
        [1, 2, 3, 4].map((id) => line(id)),
        signal,
      );
      while (clock.pending === 0) await settle();
      await clock.advance(1000);
      expect(await sending).toEqual(['some_exception: why']);
      expect(mock.requests.map(idsOf)).toEqual([['db-1', 'db-2', 'db-3', 'db-4'], ['db-2']]);
      expect(mock.requests[0]?.body).toContain(JSON.stringify(entry.message));
    });

    it('divides requests that are too large', async () => {
      mock.reply = (request) => (idsOf(request).length > 1 ? [413, ''] : response([201]));
      const elasticsearch = new Elasticsearch(connection, 'nestor-logs', systemClock);
      expect(
        await elasticsearch.send(
          [1, 2, 3].map((id) => line(id)),
          signal,
        ),
      ).toEqual([]);
      expect(mock.requests.map(idsOf).filter(({ length }) => length === 1)).toEqual([['db-1'], ['db-2'], ['db-3']]);
      mock.requests.splice(0);
      mock.reply = (request) => response(idsOf(request).map(() => 201));
      await elasticsearch.send(
        [1, 2, 3].map((id) => line(id, 'x'.repeat(2_000_000))),
        signal,
      );
      expect(mock.requests.map(idsOf)).toEqual([['db-1', 'db-2'], ['db-3']]);
    });

    it.each<[string, Reply, number | undefined]>([
      ['is overloaded', [503, '', { 'retry-after': '7' }], 7000],
      ['refuses the credentials', [401, ''], undefined],
      ['responds with nonsense', [200, '{"items":[]}'], undefined],
      ['denies the user each line', response([403]), undefined],
      ['has a mapping that fits no line', response([400]), undefined],
      ['describes no result', [200, '{"items":[{}]}'], undefined],
      ['redirects', [302, '', { location: '/elsewhere' }], undefined],
    ])('tries again later if the server %s', async (_, reply, retryAfterMs) => {
      mock.reply = () => reply;
      const error: unknown = await new Elasticsearch(connection, 'nestor-logs', systemClock)
        .send([line(1)], signal)
        .catch((failure: unknown) => failure);
      expect(error).toBeInstanceOf(Unavailable);
      expect(error).toMatchObject({ retryAfterMs, message: expect.not.stringContaining('secret') });
      expect(mock.requests).toHaveLength(1);
    });
  });

  describe('to Loki', () => {
    it('sends lines by their labels, with times in nanoseconds', async () => {
      await new Loki(connection, 'shop').send([line(1), line(2, 'two')], signal);
      const [request] = mock.requests;
      expect(request?.path).toBe('/prefix/loki/api/v1/push');
      expect(request?.headers).toMatchObject({ 'content-type': 'application/json', 'x-scope-orgid': 'shop' });
      expect(JSON.parse(request?.body ?? '')).toEqual({
        streams: [
          {
            stream: { job: 'nestor', namespace: 'shop', pod: 'web-1', container: 'main', node: 'n1', stream: 'stdout' },
            values: [
              ['1798020000000001001', entry.message, { level: 'error' }],
              ['1798020000000001002', 'two', { level: 'error' }],
            ],
          },
        ],
      });
    });

    /** Refuses the lines for which `errorOf` has an error, and reports the last of them, as Loki's distributor does. */
    const validating = (errorOf: (value: readonly unknown[]) => string | undefined): Set<unknown> => {
      const stored = new Set<unknown>();
      mock.reply = ({ body }) => {
        const values = (JSON.parse(body) as { streams: { values: unknown[][] }[] }).streams.flatMap(
          (one) => one.values,
        );
        for (const value of values) if (errorOf(value) === undefined) stored.add(value[1]);
        const error = values.flatMap((value) => errorOf(value) ?? []).at(-1);
        return error === undefined ? [204, ''] : [400, error];
      };
      return stored;
    };

    it('sends lines without their level if structured metadata is disallowed', async () => {
      const stored = validating((value) => (value.length > 2 ? "stream '{}' includes structured metadata" : undefined));
      expect(await new Loki(connection, undefined).send([line(1, 'one'), line(2, 'two')], signal)).toEqual([]);
      expect([...stored]).toEqual(['one', 'two']);
    });

    it('counts each refused line', async () => {
      validating(([, text]) => (text === 'long' ? "Max entry size '3' bytes exceeded" : undefined));
      const lines = ['long', 'a', 'long', 'b', 'long'].map((text, index) => line(index, text));
      expect(await new Loki(connection, undefined).send(lines, signal)).toHaveLength(3);
      mock.requests.splice(0);
      validating(
        () => 'has timestamp too old: 2026-12-23T10:00:00Z, oldest acceptable timestamp is: 2026-12-24T00:00:00Z',
      );
      expect(await new Loki(connection, undefined).send(lines, signal)).toHaveLength(5);
      expect(mock.requests).toHaveLength(1);
    });

    it.each<[number, string]>([
      [400, "entry for stream '{}' has 6 label names; limit 5"],
      [200, '<html>Sign in</html>'],
    ])('keeps lines after %i %s', async (...reply) => {
      mock.reply = () => reply;
      await expect(new Loki(connection, undefined).send([line(1)], signal)).rejects.toThrow(Unavailable);
    });

    it('goes on after lines that are refused, and tries again after 429', async () => {
      mock.reply = () => [400, 'entry too far behind\n'];
      expect(await new Loki(connection, undefined).send([line(1)], signal)).toEqual(['entry too far behind']);
      mock.reply = () => [429, 'rate limit'];
      await expect(new Loki(connection, undefined).send([line(1)], signal)).rejects.toThrow(Unavailable);
    });
  });
});
