import { once } from 'node:events';
import { request } from 'undici';
import { EventPublisher } from '../transport/bus/event-publisher';
import { ServedResource } from '../core/resources/served-resource';
import { configMap, configMaps, type Harness, startHarness } from '../testing/harness';

let harness: Harness;

function fail(): never {
  throw new Error('injected');
}

afterEach(async () => {
  jest.restoreAllMocks();
  await harness.stop();
});

async function watch(query: string) {
  const options = { dispatcher: harness.dispatcher, headers: { authorization: 'Bearer admin' } };
  return (await request(`${harness.gateway.url}${configMaps}?watch=1&${query}`, options)).body;
}

it('ends only the watch for which an event cannot be prepared', async () => {
  harness = await startHarness();
  const [broken, healthy] = [await watch('fieldSelector=metadata.name%3Da'), await watch('')];
  jest.spyOn(ServedResource.prototype, 'fieldValue').mockImplementation(fail);
  expect((await harness.call('POST', configMaps, { body: configMap('a') })).status).toBe(201);
  expect(JSON.parse(await broken.text())).toMatchObject({ type: 'ERROR', object: { code: 500 } });
  expect(String(await once(healthy, 'data'))).toContain('"type":"ADDED"');
  healthy.on('error', () => undefined).destroy();
  expect((await harness.call('GET', '/readyz')).status).toBe(200);
});

it('restarts an event publisher that throws, and is not ready meanwhile', async () => {
  const takeOver = jest.spyOn(EventPublisher.prototype as unknown as { takeOver(): void }, 'takeOver');
  takeOver.mockImplementation(fail);
  harness = await startHarness();
  expect((await harness.call('GET', '/readyz')).status).toBe(500);
  expect((await harness.call('GET', '/livez')).status).toBe(200);
  expect(harness.gateway.problems?.()).toEqual(['the event publisher has failed and is restarted: Error: injected']);
  takeOver.mockRestore();
  await new Promise((resolve) => harness.bus.subscribe('nestor.event.>', (message) => resolve(message)));
});

it('starts with a stored CRD that cannot be served, and lists it', async () => {
  const names = { plural: 'widgets', kind: 'Widget', listKind: 'WidgetList', singular: 'widget' };
  const crd = {
    kind: 'CustomResourceDefinition',
    apiVersion: 'apiextensions.k8s.io/v1',
    metadata: { name: 'widgets.example.com' },
    spec: { group: 'example.com', scope: 'Cluster', names, versions: null },
    status: { acceptedNames: names, conditions: [{ type: 'Established', status: 'True' }] },
  };
  const key = '/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.com';
  harness = await startHarness(async (store) => {
    await store.put({ key, value: Buffer.from(JSON.stringify(crd)) });
  });
  const { text } = await harness.call('GET', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions');
  expect(text).toContain('widgets.example.com');
  expect((await harness.call('GET', '/readyz')).status).toBe(200);
});
