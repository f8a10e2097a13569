import { type Harness, startHarness } from '../../testing/harness';

const pods = '/api/v1/namespaces/default/pods';
const container = (name: string, cpu: string) => ({ name, image: 'i', resources: { requests: { cpu } } });

describe('pods/resize', () => {
  let harness: Harness;
  const resize = (spec: object) =>
    harness.call('PATCH', `${pods}/p/resize?dryRun=All`, {
      body: { spec },
      contentType: 'application/merge-patch+json',
    });

  beforeAll(async () => {
    harness = await startHarness();
    await harness.call('POST', '/api/v1/namespaces/default/serviceaccounts', {
      body: { metadata: { name: 'default' } },
    });
    const status = { allocatable: { cpu: '4', memory: '1Gi' } };
    await harness.call('POST', '/api/v1/nodes', { body: { metadata: { name: 'n' }, status } });
    const spec = {
      nodeName: 'n',
      resources: { requests: { cpu: '3' } },
      initContainers: [container('init', '1')],
      containers: [container('a', '1'), container('b', '1')],
    };
    expect(await harness.call('POST', pods, { body: { metadata: { name: 'p' }, spec } })).toMatchObject({
      status: 201,
    });
  });
  afterAll(() => harness.stop());

  it.each([{ initContainers: [container('init', '2')] }, { resources: { requests: { cpu: '4' } } }])(
    'accepts %j',
    async (spec) => {
      expect(await resize(spec)).toMatchObject({ status: 200, body: { spec } });
    },
  );

  it.each<[object, string]>([
    [
      { containers: [container('b', '1'), container('a', '1')] },
      'spec.containers[0].name: Forbidden: containers may not be renamed or reordered on resize',
    ],
    [
      { containers: [container('a', '1')] },
      'spec.containers: Forbidden: containers may not be added or removed on resize',
    ],
    [
      { initContainers: [{ name: 'init', resources: { requests: { cpu: '1', 'ephemeral-storage': '1' } } }] },
      'spec.initContainers[0]: Forbidden: only cpu and memory resources for init or sidecar containers are mutable',
    ],
    [{ resources: null }, 'spec.resources: Forbidden: pod-level resources cannot be removed'],
  ])('rejects %j', async (spec, message) => {
    expect(await resize(spec)).toMatchObject({
      status: 422,
      body: { message: expect.stringContaining(message) as string },
    });
  });

  it('rejects requests that exceed what the node has', async () => {
    expect(await resize({ resources: { requests: { cpu: '5' } } })).toMatchObject({
      status: 403,
      body: {
        message: `pods "p" is forbidden: node didn't have enough allocatable resources: cpu, requested: 5000, allocatable: 4000`,
        details: { causes: [{ reason: 'NodeCapacity' }] },
      },
    });
  });
});
