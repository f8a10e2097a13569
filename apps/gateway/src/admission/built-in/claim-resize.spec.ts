import { type Harness, startHarness } from '../../testing/harness';

const classes = '/apis/storage.k8s.io/v1/storageclasses';
const claims = '/api/v1/namespaces/default/persistentvolumeclaims';

describe('claimResizeAdmission', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
    for (const [name, allowVolumeExpansion] of [
      ['growing', true],
      ['fixed', false],
    ]) {
      const body = { metadata: { name }, provisioner: 'example.com/disks', allowVolumeExpansion };
      expect(await harness.call('POST', classes, { body })).toMatchObject({ status: 201 });
    }
  });
  afterAll(() => harness.stop());

  const onlyProvisioned =
    'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize';

  it.each([
    ['allows a bound claim to grow', 'growing', undefined],
    ['rejects it if the class does not allow it', 'fixed', onlyProvisioned],
    ['rejects it without a class', '', onlyProvisioned],
  ])('%s', async (_, storageClassName, cause) => {
    const name = `data${storageClassName}`;
    const spec = (storage: string) => ({
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage } },
      storageClassName,
      volumeName: 'disk',
    });
    const type = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
    expect(
      await harness.call('POST', claims, { body: { ...type, metadata: { name }, spec: spec('1Gi') } }),
    ).toMatchObject({ status: 201 });
    const status = { phase: 'Bound', capacity: { storage: '1Gi' } };
    await harness.call('PUT', `${claims}/${name}/status`, {
      body: { ...type, metadata: { name }, spec: spec('1Gi'), status },
    });
    const response = await harness.call('PUT', `${claims}/${name}`, {
      body: { ...type, metadata: { name }, spec: spec('2Gi') },
    });
    expect(response).toMatchObject(
      cause === undefined
        ? { status: 200 }
        : { status: 403, body: { message: `persistentvolumeclaims "${name}" is forbidden: ${cause}` } },
    );
  });
});
