import { type TestResponse, type Harness, startHarness } from '../../testing/harness';

const path = '/api/v1/persistentvolumes/old';

describe('objects of older versions, which have fewer checks', () => {
  let harness: Harness;
  beforeAll(async () => {
    const volume = {
      kind: 'PersistentVolume',
      apiVersion: 'v1',
      metadata: { name: 'old', uid: '1', finalizers: ['example.com/hold'] },
      spec: {
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        persistentVolumeReclaimPolicy: 'Retain',
        volumeMode: 'Filesystem',
        csi: { driver: 'example.com', volumeHandle: 'a', nodePublishSecretRef: { name: 'secret' } },
      },
      status: { phase: 'Available' },
    };
    const service = {
      kind: 'Service',
      apiVersion: 'v1',
      metadata: { name: 'old', namespace: 'default', uid: '2' },
      spec: {
        type: 'ClusterIP',
        clusterIP: 'None',
        clusterIPs: ['None'],
        ipFamilies: ['IPv4'],
        ipFamilyPolicy: 'SingleStack',
        sessionAffinity: 'None',
        externalIPs: ['192.0.2.01'],
        externalTrafficPolicy: 'Cluster',
        internalTrafficPolicy: 'Cluster',
        ports: [{ port: 80, targetPort: 80, protocol: 'TCP' }],
      },
    };
    harness = await startHarness(async (store) => {
      await store.put({ key: '/registry/core/persistentvolumes/old', value: Buffer.from(JSON.stringify(volume)) });
      await store.put({ key: '/registry/core/services/default/old', value: Buffer.from(JSON.stringify(service)) });
    });
  });
  afterAll(() => harness.stop());

  const patch = (body: object, of = path): Promise<TestResponse> =>
    harness.call('PATCH', of, { body, contentType: 'application/merge-patch+json' });

  it('can be changed, but not get more errors', async () => {
    expect((await patch({ metadata: { labels: { a: 'b' } } })).status).toBe(200);
    const { status, body } = await patch({ spec: { accessModes: ['Odd'] } });
    expect([status, body.message]).toEqual([422, expect.stringContaining('spec.accessModes')]);
    expect(body.message).not.toContain('nodePublishSecretRef');
  });

  it('can be deleted', async () => {
    await harness.call('DELETE', path);
    expect((await patch({ metadata: { finalizers: null } })).status).toBe(200);
    expect((await harness.call('GET', path)).status).toBe(404);
  });

  it('keep addresses that new objects cannot have', async () => {
    const service = '/api/v1/namespaces/default/services/old';
    const { status, headers } = await patch({ metadata: { labels: { a: 'b' } } }, service);
    expect(status).toBe(200);
    expect(headers.warning).toContain(
      String.raw`299 - "spec.externalIPs[0]: non-standard IP address \"192.0.2.01\" is invalid: use \"192.0.2.1\""`,
    );
    expect((await patch({ spec: { externalIPs: ['192.0.2.5', '192.0.2.01'] } }, service)).status).toBe(200);
    const refused = await patch({ spec: { externalIPs: ['192.0.2.02'] } }, service);
    expect([refused.status, refused.body.message]).toEqual([422, expect.stringContaining('must not have leading 0s')]);
  });
});
