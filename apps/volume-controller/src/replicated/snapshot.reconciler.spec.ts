import { resources } from '#api';
import { FakeCluster, type ReconcilerRun, startReconciler } from '#testing';
import {
  newPersistentVolume,
  newReplicatedVolume,
  replicated,
  replicatedVolumes,
  snapshotApi,
  snapshotName,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
  type VolumeSnapshot,
} from '#volumes/replicated';
import { CloneSources } from './clone-sources';
import { SnapshotCache } from './snapshot-cache';
import { SnapshotReconciler } from './snapshot.reconciler';
import { VolumeCache } from './volume-cache';

describe('the VolumeSnapshot API', () => {
  const { driver } = replicated;
  const isDefault = { [snapshotApi.defaultClassAnnotation]: 'true' };
  const subvolume = snapshotName(1, Date.UTC(2026, 0, 1));
  const dataSourceRef = { apiGroup: snapshotApi.group, kind: 'VolumeSnapshot', name: 's' };
  let cluster: FakeCluster, run: ReconcilerRun, sources: CloneSources;

  const snapshot = (key = 'shop/s') => cluster.get(volumeSnapshots, key);
  const volume = () => cluster.get(replicatedVolumes, 'v')!;
  const claim = () => cluster.get(resources.persistentVolumeClaims, 'shop/data')!;
  const restore = (namespace: string, bytes = 1 << 24) =>
    sources.find({ metadata: { namespace }, spec: { dataSourceRef } } as never, bytes);

  async function settle(): Promise<void> {
    await run.settled();
    await cluster.clock.advance(replicated.intervalMs);
    await run.settled();
  }

  async function create(spec: Partial<VolumeSnapshot['spec']> = {}, namespace = 'shop'): Promise<void> {
    const source = { persistentVolumeClaimName: 'data' };
    await cluster.client.create(volumeSnapshots, { metadata: { namespace, name: 's' }, spec: { source, ...spec } });
    await settle();
  }

  async function remove(): Promise<void> {
    await cluster.client.delete(volumeSnapshots, { namespace: 'shop', name: 's' });
    await settle();
  }

  /** As the primary and the placer do. */
  async function report(names = volume().spec.requests ?? []): Promise<void> {
    const named = Object.fromEntries(names.map((name) => [name, subvolume]));
    const status = { copies: { a: { generation: 1, primary: 'a', named } } };
    await cluster.client.update(replicatedVolumes, { ...volume(), spec: { ...volume().spec, requests: [] }, status });
    await settle();
  }

  beforeEach(async () => {
    const metadata = { namespace: 'shop', name: 'data', uid: 'claim' };
    const persistent = newPersistentVolume('v', { claimRef: metadata }, {});
    cluster = new FakeCluster().add(
      { apiVersion: 'storage.k8s.io/v1', kind: 'CSIDriver', metadata: { name: driver } },
      { apiVersion: 'v1', kind: 'PersistentVolume', ...persistent },
    );
    const bound = { spec: { volumeName: 'v' }, status: { phase: 'Bound' } };
    cluster.add({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, ...bound });
    const { client, clock, informers } = cluster;
    await client.create(replicatedVolumes, newReplicatedVolume(persistent, { claim: 'shop/data', primary: 'a' }));
    const claims = informers.informer(resources.persistentVolumeClaims);
    const nodes = informers.informer(resources.nodes).lister;
    const persistentVolumes = informers.informer(resources.persistentVolumes).lister;
    const volumes = new VolumeCache(
      client,
      clock,
      nodes,
      informers.informer(resources.pods),
      claims,
      persistentVolumes,
    );
    await volumes.open({ mapped: (resource: never) => informers.informer(resource) } as never, '');
    const snapshots = new SnapshotCache();
    sources = new CloneSources(volumes, snapshots, persistentVolumes, claims.lister);
    const providers = [[VolumeCache, volumes] as const, [SnapshotCache, snapshots] as const];
    run = startReconciler(cluster, SnapshotReconciler, { providers });
    await settle();
  });
  afterEach(() => run.stop());

  it('takes a snapshot, protects its claim until then, and discards it with the object', async () => {
    await create();
    const { uid } = snapshot()!.metadata!;
    expect(volume().spec.requests).toEqual([`snapshot-${uid}`]);
    expect(claim().metadata?.finalizers).toEqual([snapshotApi.claimFinalizer]);
    expect(() => restore('shop')).toThrow('is not ready to use');

    await report();
    expect(snapshot()!.status).toEqual({
      boundVolumeSnapshotContentName: `snapcontent-${uid}`,
      creationTime: '2026-01-01T00:00:00Z',
      readyToUse: true,
      restoreSize: '16Mi',
    });
    expect(cluster.events.map((text) => text.split(' ')[1])).toEqual([
      'CreatingSnapshot',
      'SnapshotCreated',
      'SnapshotReady',
    ]);
    expect(claim().metadata?.finalizers ?? []).toEqual([]);
    expect(restore('shop')).toEqual({ source: { volume: 'v', snapshot: subvolume }, nodes: ['a'] });
    expect(() => restore('shop', 1 << 20)).toThrow('the request is smaller');
    cluster.takeWrites();
    await settle();
    expect(cluster.takeWrites()).toEqual([]);

    await remove();
    expect([snapshot(), cluster.list(volumeSnapshotContents)]).toEqual([undefined, []]);
    expect(volume().spec.discarded).toEqual([`snapshot-${uid}`]);
  });

  it('discards a snapshot that is deleted before the primary reports it', async () => {
    await create();
    await remove();
    await report();
    expect([snapshot(), volume().spec.discarded?.length]).toEqual([undefined, 1]);
  });

  it('keeps a snapshot while a claim waits for it', async () => {
    await create();
    await report();
    const pending = { metadata: { namespace: 'shop', name: 'restored' }, spec: { dataSourceRef } };
    await cluster.client.create(resources.persistentVolumeClaims, pending);
    await remove();
    expect(restore('shop')?.nodes).toEqual(['a']);
    cluster.remove(resources.persistentVolumeClaims, 'shop/restored');
    await settle();
    expect(snapshot()).toBeUndefined();
  });

  it('never replaces a lost snapshot by a later one', async () => {
    await create();
    await report();
    await report([]);
    expect(snapshot()!.status).toMatchObject({
      readyToUse: false,
      error: { message: expect.stringMatching('no server has') },
    });
    cluster.remove(volumeSnapshotContents, snapshot()!.status!.boundVolumeSnapshotContentName!);
    await settle();
    expect([snapshot()!.status?.error?.message, volume().spec.requests]).toEqual([
      'VolumeSnapshotContent is missing',
      [],
    ]);
  });

  it('says why the volume gets no snapshot, and takes it when that has changed', async () => {
    await report(Array.from({ length: replicated.maxNamedSnapshots }, (_, index) => `old-${index}`));
    await create();
    expect(snapshot()!.status?.error?.message).toMatch('which is the limit');
    await report([]);
    await report();
    expect([snapshot()!.status?.readyToUse, snapshot()!.status?.error]).toEqual([true, undefined]);
  });

  it("yields to another default class, and lets only an administrator give that class's retained data away", async () => {
    const retaining = { metadata: { name: 'mine', annotations: isDefault }, driver, deletionPolicy: 'Retain' } as const;
    await cluster.client.create(volumeSnapshotClasses, retaining);
    await settle();
    await create();
    await report();
    await remove();
    const { metadata, spec, status } = cluster.list(volumeSnapshotContents)[0]!;
    expect([snapshot(), spec.volumeSnapshotClassName, volume().spec.discarded]).toEqual([undefined, 'mine', undefined]);

    await create({ source: { volumeSnapshotContentName: metadata!.name } }, 'thief');
    expect(snapshot('thief/s')!.status?.error?.message).toMatch('bound to a different snapshot');
    expect(() => restore('thief')).toThrow('is not ready to use');

    await cluster.client.create(volumeSnapshotContents, {
      metadata: { name: 'gift' },
      spec: {
        ...spec,
        source: { snapshotHandle: status!.snapshotHandle },
        volumeSnapshotRef: { namespace: 'friend', name: 's' },
      },
    });
    await create({ source: { volumeSnapshotContentName: 'gift' } }, 'friend');
    expect(restore('friend')?.nodes).toEqual(['a']);
  });

  it('takes no snapshot through a claim that only names the volume', async () => {
    cluster.add({ ...claim(), metadata: { namespace: 'thief', name: 'data' } });
    await create({ volumeSnapshotClassName: 'replicated' }, 'thief');
    expect(snapshot('thief/s')!.status?.error?.message).toMatch('is not bound to a replicated volume');
  });

  it('writes nothing for the snapshots of another driver', async () => {
    const other = { driver: 'example.com', deletionPolicy: 'Delete' } as const;
    await cluster.client.create(volumeSnapshotClasses, {
      metadata: { name: 'other', annotations: isDefault },
      ...other,
    });
    const volumeSnapshotRef = { namespace: 'shop', name: 's' };
    const content = { metadata: { name: 'c' }, spec: { ...other, source: { volumeHandle: 'v' }, volumeSnapshotRef } };
    await cluster.client.create(volumeSnapshotContents, content);
    cluster.takeWrites();
    await create({ source: { volumeSnapshotContentName: 'c' } });
    await create({ volumeSnapshotClassName: 'other' }, 'elsewhere');
    expect(cluster.takeWrites()).toEqual([expect.stringMatching(/^create/), expect.stringMatching(/^create/)]);
  });

  it("leaves the words of upstream's controller for a failure alone", async () => {
    await create({ volumeSnapshotClassName: 'missing' });
    expect(snapshot()!.status?.error?.message).toMatch('missing does not exist');
    const status = { readyToUse: false, error: { message: 'other words' } };
    await cluster.client.update(volumeSnapshots, { ...snapshot()!, status }, { subresource: 'status' });
    await settle();
    expect(snapshot()!.status).toEqual(status);
  });
});
