import { type LimitRangeItem } from '#api';
import { type TestResponse, type Harness, startHarness } from '../../../testing/harness';

describe('limitRanger', () => {
  let harness: Harness;
  let count = 0;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.stop());

  /** A new namespace with a LimitRange of these items. */
  const limited = async (...limits: LimitRangeItem[]): Promise<string> => {
    const name = `limited-${count++}`;
    const namespace = `/api/v1/namespaces/${name}`;
    await harness.call('POST', '/api/v1/namespaces', { body: { metadata: { name } } });
    await harness.call('POST', `${namespace}/serviceaccounts`, { body: { metadata: { name: 'default' } } });
    const body = { metadata: { name: 'range' }, spec: { limits } };
    expect(await harness.call('POST', `${namespace}/limitranges`, { body })).toMatchObject({ status: 201 });
    return namespace;
  };
  const createPod = (namespace: string, spec: object): Promise<TestResponse> =>
    harness.call('POST', `${namespace}/pods`, { body: { metadata: { name: 'p' }, spec } });
  const container = (resources?: object, name = 'c') => ({ name, image: 'i', ...(resources && { resources }) });

  it('completes requests and limits of containers and init containers', async () => {
    const namespace = await limited({
      type: 'Container',
      default: { cpu: '1', memory: '512Mi' },
      defaultRequest: { cpu: '250m' },
    });
    const { body } = await createPod(namespace, {
      containers: [container({ requests: { cpu: '100m' } })],
      initContainers: [container({ limits: { cpu: '1', memory: '1Gi' } }, 'i'), container(undefined, 'j')],
    });
    expect(body).toMatchObject({
      metadata: {
        annotations: {
          'kubernetes.io/limit-ranger':
            'LimitRanger plugin set: memory request for container c; cpu, memory limit for container c; ' +
            'cpu, memory request for init container j; cpu, memory limit for init container j',
        },
      },
      spec: {
        containers: [
          { resources: { requests: { cpu: '100m', memory: '512Mi' }, limits: { cpu: '1', memory: '512Mi' } } },
        ],
      },
      status: { qosClass: 'Burstable' },
    });
  });

  it.each<[string, LimitRangeItem, object, string]>([
    [
      'requests below the minimum',
      { type: 'Container', min: { cpu: '100m' } },
      { containers: [container({ requests: { cpu: '50m' } })] },
      'minimum cpu usage per Container is 100m, but request is 50m',
    ],
    [
      'limits above the maximum',
      { type: 'Container', max: { cpu: '1', memory: '1Gi' } },
      { containers: [container({ limits: { cpu: '2', memory: '2Gi' } })] },
      '[maximum cpu usage per Container is 1, but limit is 2, maximum memory usage per Container is 1Gi, but limit is 2Gi]',
    ],
    [
      'limits that exceed the requests too far',
      { type: 'Container', maxLimitRequestRatio: { cpu: '2' } },
      { containers: [container({ requests: { cpu: '100m' }, limits: { cpu: '300m' } })] },
      'cpu max limit to request ratio per Container is 2, but provided ratio is 3.000000',
    ],
    [
      'pods whose containers exceed the maximum together',
      { type: 'Pod', max: { cpu: '1' } },
      { containers: [container({ limits: { cpu: '600m' } }), container({ limits: { cpu: '600m' } }, 'd')] },
      'maximum cpu usage per Pod is 1, but limit is 1200m',
    ],
    [
      'pods without a constrained limit',
      { type: 'Pod', max: { cpu: '1' } },
      { containers: [container()] },
      'maximum cpu usage per Pod is 1.  No limit is specified',
    ],
  ])('rejects %s', async (_case, item, spec, cause) => {
    const { status, body } = await createPod(await limited(item), spec);
    expect({ status, message: body.message }).toEqual({ status: 403, message: `pods "p" is forbidden: ${cause}` });
  });

  it('rejects resizing a container beyond the maximum', async () => {
    const namespace = await limited({ type: 'Container', max: { cpu: '1' } });
    expect(await createPod(namespace, { containers: [container()] })).toMatchObject({ status: 201 });
    const resize = (cpu: string): Promise<TestResponse> =>
      harness.call('PATCH', `${namespace}/pods/p/resize`, {
        contentType: 'application/strategic-merge-patch+json',
        body: { spec: { containers: [{ name: 'c', resources: { requests: { cpu }, limits: { cpu } } }] } },
      });
    expect((await resize('2')).body.message).toBe(
      'pods "p" is forbidden: maximum cpu usage per Container is 1, but limit is 2',
    );
    expect((await resize('500m')).status).toBe(200);
  });

  it('rejects claims outside the range', async () => {
    const namespace = await limited({
      type: 'PersistentVolumeClaim',
      min: { storage: '1Gi' },
      max: { storage: '2Gi' },
    });
    const claim = (storage: string): Promise<TestResponse> =>
      harness.call('POST', `${namespace}/persistentvolumeclaims`, {
        body: {
          metadata: { name: 'c' },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
        },
      });
    const refused = 'persistentvolumeclaims "c" is forbidden:';
    expect((await claim('500Mi')).body.message).toBe(
      `${refused} minimum storage usage per PersistentVolumeClaim is 1Gi, but request is 500Mi`,
    );
    expect((await claim('3Gi')).body.message).toBe(
      `${refused} maximum storage usage per PersistentVolumeClaim is 2Gi, but request is 3Gi`,
    );
    expect((await claim('1Gi')).status).toBe(201);
  });
});
