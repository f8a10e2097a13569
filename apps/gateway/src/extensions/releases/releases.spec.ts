import { buildCrd, openObject } from '#api';
import { releases } from '#compose/releases';
import { pollUntil, systemClock } from '#machinery';
import { createMemoryStore, type KeyValueStore } from '#store';
import { silentLogger } from '#telemetry';
import { type Harness, startHarness } from '../../testing/harness';

const groupVersion = '/apis/compose.nestor.dev/v1alpha1';
const collection = `${groupVersion}/namespaces/default/releases`;
const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const wellFormed = { project: 'shop', command: 'up', contentDigest: 'a'.repeat(64) };

let store: KeyValueStore;
const started: Harness[] = [];

async function startGateway(servesReleases = true): Promise<Harness> {
  const gateway = await startHarness(undefined, { servesReleases }, store);
  started.push(gateway);
  return gateway;
}

function create(gateway: Harness, name: string, spec: unknown, query = '') {
  const body = { apiVersion: 'compose.nestor.dev/v1alpha1', kind: 'Release', metadata: { name }, spec };
  return gateway.call('POST', collection + query, { body });
}

beforeEach(() => {
  store = createMemoryStore({ clock: systemClock, logger: silentLogger() });
});
afterEach(async () => {
  for (const gateway of started.splice(0)) await gateway.stop();
  await store.close();
});

it('tells that it takes Releases, and creates their CRD neither for that nor for a dry run', async () => {
  const gateway = await startGateway();
  expect((await gateway.call('GET', groupVersion)).status).toBe(200);
  await create(gateway, 'tried', wellFormed, '?dryRun=All');
  expect((await gateway.call('GET', definitions)).body.items).toEqual([]);
  expect((await create(gateway, 'first', wellFormed)).status).toBe(201);
  expect((await gateway.call('GET', groupVersion)).body.resources).toContainEqual(
    expect.objectContaining({ name: 'releases' }),
  );
});

it('refuses a malformed Release, and names the field', async () => {
  const gateway = await startGateway();
  const down = { named: [], removesOrphans: false, claims: [] };
  const cases: [spec: unknown, field: string][] = [
    [undefined, 'spec'],
    [null, 'spec'],
    ['up', 'spec'],
    [{ ...wellFormed, project: 'my shop' }, 'spec.project'],
    [{ ...wellFormed, command: '' }, 'spec.command'],
    [{ ...wellFormed, contentDigest: '' }, 'spec.contentDigest'],
    [{ project: 'shop', command: 'up' }, 'spec.contentDigest'],
    [{ ...wellFormed, git: {} }, 'spec.git.commit'],
    [{ ...wellFormed, down }, 'spec'],
    [{ project: 'shop', command: 'down', down: {} }, 'spec.down.named'],
    [{ project: 'shop', command: 'down', down: { ...down, claims: [{ name: 'data' }] } }, 'spec.down.claims[0].uid'],
  ];
  for (const [spec, field] of cases) {
    const { status, body } = await create(gateway, 'malformed', spec);
    expect([spec, status, body.message]).toEqual([spec, 422, expect.stringContaining(field)]);
  }
  expect((await create(gateway, 'down', { project: 'shop', command: 'down', down })).status).toBe(201);
});

it('gives the CRD of an earlier version the schema, and still updates the Releases that the schema would refuse', async () => {
  const earlier = await startGateway(false);
  await earlier.call('POST', definitions, { body: buildCrd(releases, openObject({})) });
  const isCreated = async () => (await create(earlier, 'old', { ...wellFormed, contentDigest: '' })).status === 201;
  expect(await pollUntil(systemClock, { timeoutMs: 10_000, intervalMs: 10 }, isCreated)).toBe(true);

  const gateway = await startGateway();
  const isRefused = async () => (await create(gateway, 'new', { project: 'shop' }, '?dryRun=All')).status === 422;
  expect(await pollUntil(systemClock, { timeoutMs: 10_000, intervalMs: 10 }, isRefused)).toBe(true);
  const patch = (path: string, body: object) =>
    gateway.call('PATCH', `${collection}/${path}`, { body, contentType: 'application/merge-patch+json' });
  expect((await patch('old', { spec: { cancel: 'keep' } })).status).toBe(200);
  expect((await patch('old/status', { status: { phase: 'Cancelled' } })).status).toBe(200);
});

it('takes 20 unfinished Releases of parallel clients on two gateways, and another when one has finished', async () => {
  const gateways = [await startGateway(), await startGateway()];
  const responses = await Promise.all(
    Array.from({ length: 30 }, (_, index) => create(gateways[index % 2]!, `shop-${index}`, wellFormed)),
  );
  const { 201: created = [], 403: refused = [] } = Object.groupBy(responses, ({ status }) => status);
  expect([created.length, refused.length]).toEqual([20, 10]);
  expect(refused[0]!.body.message).toContain('20 releases that have not finished');
  await gateways[0]!.call('PATCH', `${collection}/${created[0]!.body.metadata.name}/status`, {
    body: { status: { phase: 'Deployed' } },
    contentType: 'application/merge-patch+json',
  });
  expect((await create(gateways[1]!, 'later', wellFormed)).status).toBe(201);
});
