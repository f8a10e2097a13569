import { type Harness, startHarness } from '../../testing/harness';

const classes = '/apis/storage.k8s.io/v1/storageclasses';
const claims = '/api/v1/namespaces/default/persistentvolumeclaims?dryRun=All';

describe('defaultStorageClassAdmission', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
    const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
    for (const metadata of [{ name: 'fast', annotations }, { name: 'slow' }]) {
      const body = { metadata, provisioner: 'example.com/disks' };
      expect(await harness.call('POST', classes, { body })).toMatchObject({ status: 201 });
    }
  });
  afterAll(() => harness.stop());

  it.each<[string, object, string]>([
    ['gives a claim the default class', {}, 'fast'],
    ['keeps the class that the claim has', { storageClassName: 'slow' }, 'slow'],
    ['keeps the choice of no class', { storageClassName: '' }, ''],
  ])('%s', async (_, spec, storageClassName) => {
    const resources = { requests: { storage: '1Gi' } };
    const body = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources, ...spec } };
    expect(await harness.call('POST', claims, { body })).toMatchObject({
      status: 201,
      body: { spec: { storageClassName } },
    });
  });
});
