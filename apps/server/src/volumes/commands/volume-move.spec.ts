import { FakeCluster } from '#testing';
import { newPersistentVolume, newReplicatedVolume, replicatedVolumes } from '#volumes/replicated';
import { readVolume } from './volume-move';

describe('readVolume', () => {
  let cluster: FakeCluster;
  const addClaim = (name: string, volumeName: string): unknown => {
    const claim = { metadata: { namespace: 'blog', name }, spec: { volumeName }, status: { phase: 'Bound' } };
    return cluster.add({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim });
  };
  beforeEach(async () => {
    const persistent = newPersistentVolume('pvc-1', { claimRef: { namespace: 'shop', name: 'db', uid: '1' } }, {});
    const volume = newReplicatedVolume(persistent, { claim: 'shop/db', primary: 'host1' });
    cluster = new FakeCluster().add({ apiVersion: 'v1', kind: 'PersistentVolume', ...persistent });
    await cluster.client.create(replicatedVolumes, { ...volume, spec: { ...volume.spec, isReleased: true } });
  });

  it('finds a released volume by its name', async () => {
    expect((await readVolume(cluster.client, { namespace: 'default', name: 'pvc-1' })).spec.claim).toBe('shop/db');
  });

  it.each([
    ['names', 'db', 'pvc-1'],
    ['has the name of', 'pvc-1', ''],
  ])("refuses a claim that %s another team's volume", async (_, name, volumeName) => {
    addClaim(name, volumeName);
    await expect(readVolume(cluster.client, { namespace: 'blog', name })).rejects.toThrow('is not bound');
  });
});
