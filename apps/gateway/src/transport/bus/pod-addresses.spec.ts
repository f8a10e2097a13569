import { type Pod, resources } from '#api';
import { createBusClient, type ObjectClient } from '#client';
import { createInformerFactory } from '#controller';
import { systemClock } from '#machinery';
import { podAddresses } from '#pods';
import { silentLogger } from '#telemetry';
import { type Harness, startHarness } from '../../testing/harness';

describe('addresses of pods, for nodes that apply network policies', () => {
  let harness: Harness;
  let admin: ObjectClient;
  const options = { clock: systemClock, random: Math.random, userAgent: 'test/1' };
  const pod = (name: string): Pod => ({
    metadata: { namespace: 'default', name, labels: { app: name }, annotations: { private: 'yes' } },
    spec: {
      nodeName: 'other',
      containers: [
        { name: 'c', image: 'i:1', env: [{ name: 'KEY', value: 'private' }], ports: [{ containerPort: 80 }] },
      ],
    },
  });

  beforeAll(async () => {
    harness = await startHarness(undefined, {
      groupsOf: (user) => (user.startsWith('system:node:') ? ['system:nodes'] : ['system:masters']),
    });
    admin = createBusClient({ ...options, bus: harness.bus, user: 'admin' });
    await admin.create(resources.serviceAccounts, { metadata: { namespace: 'default', name: 'default' } });
    await admin.create(resources.pods, pod('first'));
  });
  afterAll(() => harness.stop());

  it('contain labels, addresses and ports only', async () => {
    const node = createBusClient({ ...options, bus: harness.bus, user: 'system:node:one' });
    await expect(node.list(resources.pods)).rejects.toMatchObject({ code: 403 });
    const { items } = await node.list(podAddresses);
    expect(items).toMatchObject([
      { metadata: { name: 'first', labels: { app: 'first' } }, spec: { containers: [{ name: 'c' }] } },
    ]);
    expect(JSON.stringify(items)).not.toContain('private');
    const { status, body } = await harness.call('GET', '/apis/network.nestor.dev/v1/podaddresses');
    expect([status, body.items.length]).toEqual([200, 1]);
    expect((await harness.call('GET', '/apis/network.nestor.dev/v1')).status).toBe(404);
  });

  it('are published while there are policies', async () => {
    const informers = createInformerFactory({
      ...{ bus: harness.bus, clock: systemClock, random: Math.random, logger: silentLogger() },
      client: createBusClient({ ...options, bus: harness.bus, user: 'system:node:one' }),
    });
    const policy = { metadata: { namespace: 'default', name: 'deny' }, spec: { podSelector: {} } };
    await admin.create(resources.networkPolicies, policy);
    const informer = informers.informer(podAddresses);
    await informer.waitFor(0);
    const created = await admin.create(resources.pods, pod('second'));
    await informer.waitFor(Number(created.metadata?.resourceVersion));
    expect(informer.lister.get('default', 'second')).toMatchObject({ kind: 'PodAddress', spec: { nodeName: 'other' } });
    await admin.delete(resources.pods, { namespace: 'default', name: 'second' }, { gracePeriodSeconds: 0 });
    await informer.waitFor(Number((await admin.list(resources.pods)).metadata.resourceVersion));
    expect(informer.lister.list().map(({ metadata }) => metadata?.name)).toEqual(['first']);
    await informers.stop();
  });
});
