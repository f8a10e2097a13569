/** @needs alone */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../tools/eventually';
import { NestorCluster } from '../../tools/nestor';
import { RawApi } from '../../tools/raw-api';
import { beyondLimits, configMaps, type CostlyRequest, widgetDefinition, withinLimits } from './costly-requests';

const longestWaitMs = 250;
const memoryCapBytes = 1.5e9;

// Under a memory cap of 1.5 GB, Node.js takes half for its heap.
const cluster = new NestorCluster({
  runtime: 'fake',
  gatewayWorkers: 0,
  env: { NODE_OPTIONS: '--max-old-space-size=768' },
});
let api: RawApi;
let bystander: RawApi;

beforeAll(async () => {
  await cluster.up();
  [api, bystander] = [new RawApi(cluster.kubeconfig), new RawApi(cluster.kubeconfig)];
  await api.request('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    body: JSON.stringify(widgetDefinition),
  });
  await api.request('POST', configMaps, { body: JSON.stringify({ metadata: { name: 'small' } }) });
  await eventually(async () => expect(await api.outcome('GET', '/apis/example.com/v1/widgets')).toBe('200'));
});
afterAll(async () => {
  api.close();
  bystander.close();
  await cluster.purge();
});

/** Checks that another client is served during the work, and that the process stays below the cap. */
async function expectNoDisturbance<T>(work: () => Promise<T>): Promise<T> {
  let isDone = false;
  const result = work().finally(() => (isDone = true));
  let slowestMs = 0;
  while (!isDone) {
    const start = performance.now();
    expect(await bystander.outcome('GET', '/api/v1/namespaces/default')).toBe('200');
    slowestMs = Math.max(slowestMs, performance.now() - start);
    await sleep(5);
  }
  const peakKiB = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${cluster.pid}/status`, 'utf8'))?.[1];
  expect(Number(peakKiB) * 1024).toBeLessThan(memoryCapBytes);
  expect(slowestMs).toBeLessThan(longestWaitMs);
  return result;
}

async function send({ method, path, request, outcome }: CostlyRequest, count = 1): Promise<void> {
  const content = request?.();
  const outcomes = await expectNoDisturbance(() =>
    Promise.all(Array.from({ length: count }, () => api.outcome(method, path, content))),
  );
  for (const one of outcomes) expect(one.slice(0, 300)).toMatch(outcome);
}

it.each([...withinLimits, ...beyondLimits])('serves others during $name', (request) => send(request));

it.each(withinLimits.filter(({ name }) => /wide ConfigMap|small patch|long YAML list/.test(name)))(
  'serves others during 32 times $name',
  (request) => send(request, 32),
);

it('serves others while many watchers do not read 100 MB of objects', async () => {
  const body = JSON.stringify({ metadata: { generateName: 'large-' }, data: { a: 'x'.repeat(1e6) } });
  const watch = async (): Promise<void> => {
    const socket = await api.connect();
    socket.pause().write(`GET ${configMaps}?watch=1 HTTP/1.1\r\nHost: api\r\n\r\n`);
  };
  await expectNoDisturbance(async () => {
    for (let count = 0; count < 50; count++) await watch();
    for (let count = 0; count < 100; count++) expect(await api.outcome('POST', configMaps, { body })).toBe('201');
    for (let count = 0; count < 50; count++) await watch();
  });
});
