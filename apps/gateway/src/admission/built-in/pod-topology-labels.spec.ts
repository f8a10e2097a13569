import { type Harness, startHarness } from '../../testing/harness';

const pods = '/api/v1/namespaces/default/pods';
const topology = { 'topology.kubernetes.io/zone': 'a', 'topology.kubernetes.io/region': 'north' };

describe('podTopologyLabels', () => {
  let harness: Harness;
  const create = (name: string, nodeName?: string) =>
    harness.call('POST', pods, {
      body: {
        metadata: { name, labels: { app: 'web', 'topology.kubernetes.io/zone': 'other' } },
        spec: { nodeName, containers: [{ name: 'c', image: 'i' }] },
      },
    });
  const labelsOf = async (name: string): Promise<unknown> =>
    ((await harness.call('GET', `${pods}/${name}`)).body as { metadata: { labels: unknown } }).metadata.labels;

  beforeAll(async () => {
    harness = await startHarness();
    await harness.call('POST', '/api/v1/namespaces/default/serviceaccounts', {
      body: { metadata: { name: 'default' } },
    });
    await harness.call('POST', '/api/v1/nodes', {
      body: { metadata: { name: 'n', labels: { ...topology, disk: 'fast' } } },
    });
    await harness.call('GET', '/api/v1/nodes');
  });
  afterAll(() => harness.stop());

  it('copies zone and region to a pod that is created on a node', async () => {
    await create('placed', 'n');
    expect(await labelsOf('placed')).toEqual({ app: 'web', ...topology });
  });

  it('copies zone and region when a pod is bound', async () => {
    await create('bound');
    const body = { metadata: { name: 'bound' }, target: { kind: 'Node', name: 'n' } };
    await harness.call('POST', `${pods}/bound/binding`, { body });
    expect(await labelsOf('bound')).toEqual({ app: 'web', ...topology });
  });
});
