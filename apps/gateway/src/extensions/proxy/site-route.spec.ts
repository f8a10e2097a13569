import { siteRecordsPath, siteVisitPath } from '#inspection/sites';
import { type Harness, startHarness } from '../../testing/harness';

let harness: Harness;

beforeAll(async () => {
  harness = await startHarness();
  const spec = { tls: [{ hosts: ['shop.test'], secretName: 'tls' }], rules: [{ host: 'shop.test' }] };
  const body = { metadata: { name: 'web' }, spec };
  await harness.call('POST', '/apis/networking.k8s.io/v1/namespaces/default/ingresses', { body });
  await harness.call('GET', '/apis/networking.k8s.io/v1/ingresses');
});
afterAll(() => harness.stop());

it('reports a cluster without an ingress', async () => {
  const { body } = await harness.call('GET', `${siteVisitPath}?namespace=default&host=shop.test`);
  expect(body).toEqual({ outcome: 'unreachable', reason: 'no ingress runs in the cluster' });
});

describe.each([siteRecordsPath, siteVisitPath])('%s', (path) => {
  it.each(['namespace=default&host=other.test', 'namespace=kube-system&host=shop.test', 'host=shop.test'])(
    'refuses a host that no Ingress of the namespace has: %s',
    async (query) => {
      expect((await harness.call('GET', `${path}?${query}`)).status).toBe(400);
    },
  );

  it('refuses a user who may not update the Ingress', async () => {
    const headers = { 'impersonate-user': 'stranger' };
    expect((await harness.call('GET', `${path}?namespace=default&host=shop.test`, { headers })).status).toBe(403);
  });
});
