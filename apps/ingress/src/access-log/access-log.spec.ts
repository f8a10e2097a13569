import { inflateRawSync } from 'node:zlib';
import { type LogBatch, type LogRequest } from '#bus/log-batches';
import { Registry, silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { type AccessEntry } from '../proxy/edge/edge-options';
import { AccessLog } from './access-log';

const entry = {
  endedAt: 0,
  status: 200,
  method: 'GET',
  host: '',
  path: '/',
  requestId: '',
  userAgent: '',
} as AccessEntry;
const textOf = ({ data }: LogBatch): string => inflateRawSync(Buffer.from(data, 'base64')).toString();

/** @param failures how many requests get no response */
function createLog(failures = 0) {
  const sent: LogBatch[] = [];
  const metrics = new Registry();
  const request = (_: string, body: unknown): Promise<never> =>
    sent.push(...(body as LogRequest).batches) > failures
      ? Promise.resolve({} as never)
      : Promise.reject(new Error('timeout'));
  const bus = { request, subscribe: () => ({ close: () => undefined }) };
  return { sent, metrics, log: new AccessLog(bus, { clock: new FakeClock(), logger: silentLogger(), metrics }) };
}

it('writes one short line of printable JSON, whatever the request has', async () => {
  const { log, sent } = createLog();
  const userAgent = '","status":500}\r\n\x1b\x9b';
  log.add({ ...entry, userAgent, path: '/'.repeat(30_000) });
  await log.stop();
  const [, json = ''] = /^\S+ stdout F ([ -~]{1,1000})\n$/.exec(textOf(sent[0]!)) ?? [];
  expect(JSON.parse(json)).toMatchObject({ level: 'info', status: 200, userAgent });
});

it('repeats a batch at the same position', async () => {
  const { log, sent } = createLog(1);
  log.add(entry);
  await log.stop();
  expect(sent).toEqual([sent[0], sent[0]]);
});

it('keeps only the newest lines of a backlog, and counts the others', async () => {
  const { log, sent, metrics } = createLog();
  for (let count = 1; count <= 20_000; count++) log.add({ ...entry, path: '/'.repeat(500), requestId: `id-${count}` });
  await log.stop();
  const text = sent.map(textOf).join('');
  expect(text.length).toBeLessThan(8.5 * 2 ** 20);
  expect(text.slice(-100)).toContain('id-20000');
  expect(await metrics.metrics()).toContain(`dropped_total ${20_001 - text.split('\n').length}\n`);
});
