import { resources } from '#api';
import { FakeCluster } from '#testing';
import { newPersistentVolume, newReplicatedVolume } from '#volumes/replicated';
import { ReplicatedProvisioner } from './provisioner';

it.each([
  ['the request', '100Mi', '100Mi'],
  ['the real size, if the request was lowered meanwhile', '50Mi', String(100 << 20)],
])('shows in an expanded claim %s', async (_, request, storage) => {
  const persistent = newPersistentVolume('v', { capacity: { storage: '20Mi' } }, {});
  const expanding = {
    spec: { resources: { requests: { storage: request } } },
    status: { capacity: { storage: '20Mi' } },
  };
  const cluster = new FakeCluster().add(
    { apiVersion: 'v1', kind: 'PersistentVolume', ...persistent },
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'shop', name: 'data' },
      ...expanding,
    },
  );
  const { client, clock } = cluster;
  const claimOf = () => cluster.get(resources.persistentVolumeClaims, 'shop/data');
  const volumes = { get: () => cluster.get(resources.persistentVolumes, 'v') };
  const unused = undefined as never;
  const provisioner = new ReplicatedProvisioner(
    { claimOf } as never,
    unused,
    unused,
    clock,
    client,
    client,
    cluster.recorder(),
    unused,
    volumes as never,
  );
  const volume = newReplicatedVolume(persistent, { claim: 'shop/data', primary: 'a' });
  const bytes = 100 << 20;

  await provisioner.expand({
    ...volume,
    spec: { ...volume.spec, bytes },
    status: { copies: { a: { generation: 1, primary: 'a', limitBytes: bytes } } },
  });

  expect(claimOf()?.status).toEqual({ capacity: { storage }, allocatedResources: { storage } });
  expect(volumes.get()?.spec?.capacity).toEqual({ storage });
});
