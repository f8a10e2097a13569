import { resources } from '#api';
import { objectKey } from '#machinery';
import { FakeCluster } from '#testing';
import { newPersistentVolume, newReplicatedVolume, replicated, replicatedVolumes } from '#volumes/replicated';
import { VolumePlacer } from './placer';
import { VolumeCache } from './volume-cache';

/** The volumes `a` and `b` were in one group. Each is bound to the claim of its name in one of the namespaces. */
async function start(namespaces: readonly [string, string]): Promise<{ cluster: FakeCluster; cache: VolumeCache }> {
  const cluster = new FakeCluster();
  const { client, clock, informers } = cluster;
  for (const [index, name] of ['a', 'b'].entries()) {
    const claimRef = { namespace: namespaces[index], name, uid: name };
    const persistent = newPersistentVolume(name, { claimRef }, {});
    const claim = { metadata: claimRef, spec: { volumeName: name }, status: { phase: 'Bound' } };
    cluster.add({ apiVersion: 'v1', kind: 'PersistentVolume', ...persistent });
    cluster.add({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim });
    const volume = newReplicatedVolume(persistent, { claim: `${claimRef.namespace}/${name}`, primary: 'host1' });
    await client.create(replicatedVolumes, { ...volume, spec: { ...volume.spec, group: ['a', 'b'] } });
  }
  const cache = new VolumeCache(
    client,
    clock,
    informers.informer(resources.nodes).lister,
    informers.informer(resources.pods),
    informers.informer(resources.persistentVolumeClaims),
    informers.informer(resources.persistentVolumes).lister,
  );
  await cache.open({ mapped: (resource: never) => informers.informer(resource) } as never, '');
  return { cluster, cache };
}

it.each([
  [['shop', 'shop'], [['a', 'b']]],
  [
    ['shop', 'blog'],
    [['a'], ['b']],
  ],
] as const)('groups the unused volumes of the namespaces %j as %j', async (namespaces, expected) => {
  const { cache } = await start(namespaces);
  expect(cache.groups().map((group) => group.map((volume) => objectKey(volume).name))).toEqual(expected);
});

it('does not count a claim as bound once its volume names another claim', async () => {
  const { cluster, cache } = await start(['shop', 'shop']);
  expect(cache.claimOf(cache.get('a')!)?.metadata.uid).toBe('a');
  cluster.edit(resources.persistentVolumes, 'a', ({ spec }) => (spec!.claimRef!.uid = 'other'));
  expect(cache.claimOf(cache.get('a')!)).toBeUndefined();
});

it('records with a volume when its claim was created, and keeps that when the claim is gone', async () => {
  const { cluster, cache } = await start(['shop', 'blog']);
  const placer = new VolumePlacer(cache, cluster.client, cluster.clock, cluster.recorder());
  const createdAt = cluster.get(resources.persistentVolumeClaims, 'shop/a')?.metadata?.creationTimestamp;
  await placer.place([cache.get('a')!]);
  cluster.remove(resources.persistentVolumeClaims, 'shop/a');
  await placer.place([cache.get('a')!]);
  expect(cache.get('a')).toMatchObject({
    metadata: { annotations: { [replicated.claimedAtAnnotation]: createdAt ?? 'a time' } },
    spec: { isReleased: true },
  });
});
