import { Shop } from '../engine.fixture';
import { findReplicatedClaims } from './volume-snapshots';

const claim = (name: string, storageClassName: string, driver?: string) => ({
  kind: 'PersistentVolumeClaim',
  metadata: {
    namespace: 'shop',
    name,
    annotations: driver ? { 'volume.kubernetes.io/storage-provisioner': driver } : undefined,
  },
  spec: { storageClassName },
  status: { phase: 'Bound' },
});

it('finds replicated claims also without the annotation of their provisioner, which a restore removes', async () => {
  const session = new Shop().session();
  const items = [
    { claim: 'shop/restored-custom', kind: 'replicated' },
    { claim: 'shop/other', kind: 'local' },
  ];
  jest.spyOn(session.cluster.client, 'raw').mockResolvedValue({ items });
  const claims = [
    claim('provisioned', 'custom', 'replicated.nestor.dev'),
    claim('restored', 'replicated'),
    claim('restored-custom', 'custom'),
    claim('local', 'local-path'),
    claim('other', 'fast'),
  ];
  const found = await findReplicatedClaims(session, claims);
  expect(found.map(({ metadata }) => metadata?.name)).toEqual(['provisioned', 'restored', 'restored-custom']);
});
