/** @needs root postgres */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../tools/eventually';
import { MockElasticsearch } from './mock-elasticsearch';
import { NestorCluster } from '../../tools/nestor';

const count = 20_000;
/** Writes numbered lines of 1 KiB for about ten seconds. The log is rotated meanwhile. */
const script = `
  const rest = ' '.repeat(1000) + '|';
  let number = 0;
  const timer = setInterval(() => {
    for (let line = 0; line < 100 && number < ${count}; line++) console.log('line ' + ++number + rest);
    if (number === ${count}) clearInterval(timer);
  }, 50);
  setInterval(() => undefined, 1e6);`;
const writer = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'writer', labels: { app: 'writer' } },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [
      { name: 'main', image: 'nestor.local/node', imagePullPolicy: 'IfNotPresent', command: ['node', '-e', script] },
    ],
  },
};

describe('logs during crashes', () => {
  const elasticsearch = new MockElasticsearch();
  let cluster: NestorCluster;
  beforeAll(async () => {
    const env = { LOGS_FORWARD_URL: await elasticsearch.start() };
    cluster = new NestorCluster({ runtime: 'native', logs: true, env }, 'v36');
    await cluster.up();
  });
  afterAll(async () => {
    await cluster.purge();
    elasticsearch.stop();
  });

  const stored = async (...more: string[]): Promise<string[]> => {
    const { stdout } = await cluster.nestor('logs', '--pod', 'writer', '--since', '1h', '--output', 'raw', ...more);
    return stdout.split('\n').slice(0, -1);
  };
  const last = async (): Promise<string | undefined> => (await stored('--tail', '1'))[0];
  const killPostgres = (): void => {
    const [pid] = readFileSync(join(cluster.home, 'postgres/data/postmaster.pid'), 'utf8').split('\n');
    process.kill(Number(pid), 'SIGKILL');
  };

  it('stores each line once when PostgreSQL, the service and the agent are killed', async () => {
    await cluster.kubectlWith(JSON.stringify(writer), 'apply', '-f', '-');
    await eventually(async () => expect(await last()).toBeDefined(), 60_000);
    killPostgres();
    // Searches fail until it has recovered.
    await eventually(last, 60_000);
    process.kill(cluster.pid, 'SIGKILL');
    await cluster.up();
    killPostgres();
    await eventually(async () => expect(await last()).toMatch(new RegExp(`^line ${count} +\\|$`)), 60_000);
    const numbers = (await stored()).map((line) => Number(/^line (\d+) {1000}\|$/.exec(line)?.[1]));
    const expected = Array.from({ length: count }, (_, index) => index + 1);
    expect(numbers).toEqual(expected);
    const forwarded = (): number[] => {
      const lines = elasticsearch.messages.filter((message) => message.startsWith('line '));
      return lines.map((message) => Number(message.slice(5, -1))).sort((a, b) => a - b);
    };
    await eventually(() => expect(forwarded()).toHaveLength(count), 60_000);
    expect(forwarded()).toEqual(expected);
    // More than the sum of the waits, so that the one that fails is reported.
  }, 900_000);
});
