import { resources } from '#api';
import { createBusClient } from '#client';
import { delay, systemClock } from '#machinery';
import { type TxnRequest } from '#store';
import { type TestResponse, configMap, configMaps, type Harness, startHarness } from '../testing/harness';

const pods = '/api/v1/namespaces/default/pods';
const quotas = '/api/v1/namespaces/default/resourcequotas';
const mergePatch = 'application/merge-patch+json';

describe('policies of a namespace', () => {
  let harness: Harness;
  let beforeWrite: (request: TxnRequest) => Promise<void> = () => Promise.resolve();
  beforeAll(async () => {
    harness = await startHarness((store) => {
      const txn = store.txn.bind(store);
      store.txn = async (request) => {
        await beforeWrite(request);
        // Responses take a moment, as with a store on disk. Meanwhile other requests arrive.
        return txn(request).finally(() => delay(systemClock, 5));
      };
      return Promise.resolve();
    });
    await harness.call('POST', '/api/v1/namespaces/default/serviceaccounts', {
      body: { metadata: { name: 'default' } },
    });
  });
  afterAll(() => harness.stop());

  const label = (value: string): Promise<TestResponse> =>
    harness.call('PATCH', '/api/v1/namespaces/default', {
      body: { metadata: { labels: { 'pod-security.kubernetes.io/enforce': value } } },
      contentType: mergePatch,
    });
  /** Creates a quota whose usage the controller has counted. */
  const createQuota = async (name: string, hard: object, used: object): Promise<void> => {
    await harness.call('POST', quotas, { body: { metadata: { name }, spec: { hard } } });
    const body = { status: { hard, used } };
    await harness.call('PATCH', `${quotas}/${name}/status`, { body, contentType: mergePatch });
  };
  const usage = async (name: string): Promise<unknown> =>
    (await harness.call('GET', `${quotas}/${name}`)).body.status.used;
  const createPod = (name: string, spec: object = {}): Promise<TestResponse> =>
    harness.call('POST', pods, {
      body: { metadata: { name }, spec: { containers: [{ name: 'c', image: 'i' }], ...spec } },
    });

  it('refuse pods that violate the Pod Security level, and warn about existing ones', async () => {
    await createPod('old', { hostNetwork: true });
    expect((await label('odd')).status).toBe(422);
    const { status, headers } = await label('baseline');
    expect([status, headers['warning']]).toEqual([
      200,
      [
        '299 - "existing pods in namespace \\"default\\" violate the new PodSecurity enforce level \\"baseline:latest\\""',
        '299 - "old: host namespaces"',
      ],
    ]);
    expect((await createPod('new', { hostNetwork: true })).body.message).toBe(
      'pods "new" is forbidden: violates PodSecurity "baseline:latest": host namespaces (hostNetwork=true)',
    );
    expect((await createPod('plain')).status).toBe(201);
  });

  it('never admit more objects than a quota allows', async () => {
    await createQuota('q', { 'count/configmaps': '3' }, { 'count/configmaps': '0' });
    const responses = await Promise.all(
      Array.from({ length: 8 }, (_, index) => harness.call('POST', configMaps, { body: configMap(`c${index}`) })),
    );
    expect(responses.filter(({ status }) => status === 201)).toHaveLength(3);
    expect(responses.find(({ status }) => status === 403)?.body.message).toMatch(
      /^configmaps "c\d" is forbidden: exceeded quota: q, requested: count\/configmaps=1, used: count\/configmaps=3, limited: count\/configmaps=3$/,
    );
    expect(await usage('q')).toEqual({ 'count/configmaps': '3' });
  });

  it('admit many objects at the same time', async () => {
    await createQuota('secrets', { secrets: '1000' }, { secrets: '0' });
    // As a controller does for a large Deployment.
    const client = createBusClient({
      bus: harness.bus,
      user: 'admin',
      clock: systemClock,
      random: Math.random,
      userAgent: 'test',
    });
    const secrets = Array.from({ length: 250 }, (_, index) => ({
      metadata: { namespace: 'default', name: `s${index}` },
    }));
    await Promise.all(secrets.map((secret) => client.create(resources.secrets, secret)));
    expect(await usage('secrets')).toEqual({ secrets: '250' });
  });

  it('limit the resources of running pods', async () => {
    const requests = { cpu: '1' };
    await createPod('resized', { containers: [{ name: 'c', image: 'i', resources: { requests } }] });
    await createQuota('cpu', { 'requests.cpu': '2' }, { 'requests.cpu': '1' });
    const resize = (cpu: string): Promise<TestResponse> =>
      harness.call('PATCH', `${pods}/resized/resize`, {
        body: { spec: { containers: [{ name: 'c', resources: { requests: { cpu } } }] } },
        contentType: 'application/strategic-merge-patch+json',
      });
    expect((await resize('3')).body.message).toBe(
      'pods "resized" is forbidden: exceeded quota: cpu, requested: requests.cpu=2, used: requests.cpu=1, limited: requests.cpu=2',
    );
    expect((await resize('1500m')).status).toBe(200);
    expect(await usage('cpu')).toEqual({ 'requests.cpu': '1500m' });
  });

  it('charge an update once, although another one comes first', async () => {
    const services = '/api/v1/namespaces/default/services';
    await harness.call('POST', services, { body: { metadata: { name: 's' }, spec: { ports: [{ port: 80 }] } } });
    await createQuota('ports', { 'services.nodeports': '1' }, { 'services.nodeports': '0' });
    const key = '/registry/core/services/default/s';
    beforeWrite = async ({ success }) => {
      if (!success.some((write) => write.type === 'put' && write.request.key === key)) return;
      beforeWrite = () => Promise.resolve();
      const [current] = (await harness.store.range({ key })).kvs;
      await harness.store.put({ key, value: current!.value });
    };
    const { status } = await harness.call('PATCH', `${services}/s`, {
      body: { spec: { type: 'NodePort' } },
      contentType: mergePatch,
    });
    expect([status, await usage('ports')]).toEqual([200, { 'services.nodeports': '1' }]);
  });
});
