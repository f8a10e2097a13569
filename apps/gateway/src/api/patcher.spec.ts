import { type Harness, configMap, configMaps, startHarness } from '../testing/harness';

const merge = 'application/merge-patch+json';
const strategic = 'application/strategic-merge-patch+json';

describe('PATCH', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.stop());

  it('does not create objects, even of kinds that PUT creates', async () => {
    const path = '/apis/coordination.k8s.io/v1/namespaces/default/leases/missing';
    const response = await harness.call('PATCH', path, {
      body: { metadata: { labels: { a: 'b' } } },
      contentType: merge,
    });
    expect(response.body).toMatchObject({ code: 404, message: 'leases.coordination.k8s.io "missing" not found' });
  });

  it('quotes the patched object with sorted maps when it cannot be decoded', async () => {
    await harness.call('POST', configMaps, { body: configMap('sorted', { z: '1' }) });
    const body = [
      { op: 'add', path: '/data/a', value: '2' },
      { op: 'add', path: '/immutable', value: 'no' },
    ];
    const response = await harness.call('PATCH', `${configMaps}/sorted`, {
      body,
      contentType: 'application/json-patch+json',
    });
    expect(response.status).toBe(422);
    expect(response.body.message).toContain('"data\\":{\\"a\\":\\"2\\",\\"z\\":\\"1\\"}');
  });

  it("reports wrong types in a strategic merge patch as upstream's conversion does", async () => {
    const path = '/api/v1/namespaces/default/services';
    await harness.call('POST', path, { body: { metadata: { name: 's' }, spec: { ports: [{ port: 80 }] } } });
    const response = await harness.call('PATCH', `${path}/s`, {
      body: { spec: { publishNotReadyAddresses: 'x' } },
      contentType: strategic,
    });
    expect(response.body.details.causes[0].message).toMatch(/unrecognized type: bool$/);
  });
});
