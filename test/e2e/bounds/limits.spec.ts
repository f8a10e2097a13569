import { NestorCluster } from '../../tools/nestor';
import { RawApi } from '../../tools/raw-api';
import { beyondLimits, configMaps } from './costly-requests';

const cluster = new NestorCluster({ runtime: 'fake', gatewayWorkers: 0 });
let api: RawApi;

beforeAll(async () => {
  await cluster.up();
  api = new RawApi(cluster.kubeconfig);
  await api.request('POST', configMaps, { body: JSON.stringify({ metadata: { name: 'small' } }) });
});
afterAll(async () => {
  api.close();
  await cluster.purge();
});

it.each(beyondLimits)('refuses $name', async ({ method, path, request, outcome }) => {
  expect(await api.outcome(method, path, request?.())).toMatch(outcome);
});

it('applies YAML that is too long for the main thread', async () => {
  const value = 'line\n'.repeat(10_000);
  const body = `{apiVersion: v1, kind: ConfigMap, metadata: {name: long}, data: {__proto__: ${JSON.stringify(value)}}}`;
  const { text } = await api.request('PATCH', `${configMaps}/long?fieldManager=test`, {
    body,
    type: 'application/apply-patch+yaml',
  });
  expect(text).toContain(`"data":{"__proto__":${JSON.stringify(value)}}`);
});

it('sends a watcher a state that exceeds its backlog, and what changes meanwhile', async () => {
  const create = (name: string, size: number): Promise<string> =>
    api.outcome('POST', configMaps, {
      body: JSON.stringify({ metadata: { name, labels: { watched: 'yes' } }, data: { a: 'x'.repeat(size) } }),
    });
  const names = Array.from({ length: 20 }, (_, index) => `large-${10 + index}`);
  for (const name of names) expect(await create(name, 1e6)).toBe('201');
  const socket = await api.connect();
  socket.write(`GET ${configMaps}?watch=1&labelSelector=watched HTTP/1.0\r\n\r\n`);
  await new Promise((resolve) => socket.once('readable', resolve));
  expect(await create('meanwhile', 1)).toBe('201');
  let received = '';
  for await (const chunk of socket.setEncoding('latin1')) {
    received += (chunk as string).replace(/x{10,}/g, '');
    if (received.includes('"meanwhile"')) break;
  }
  expect(received.match(/(?<="name":")[\w-]+/g)).toEqual([...names, 'meanwhile']);
});
