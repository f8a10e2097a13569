import { type Type } from '@nestjs/common';
import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { FakeCluster, pod, type ReconcilerRun, startReconciler } from '#testing';
import { AttributesClassProtectionReconciler } from './attributes-class-protection.reconciler';
import { ClaimProtectionReconciler } from './claim-protection.reconciler';
import { VolumeProtectionReconciler } from './volume-protection.reconciler';

const deletionTimestamp = '2026-01-01T00:00:00Z';
const claim = (finalizers: string[], deleted = true): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'default', name: 'data', finalizers, ...(deleted ? { deletionTimestamp } : {}) },
});
const volume = (phase: string): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'disk', finalizers: ['kubernetes.io/pv-protection'], deletionTimestamp },
  status: { phase },
});

describe('protection of storage in use', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;
  beforeEach(() => (cluster = new FakeCluster()));
  afterEach(() => run.stop());

  const start = async (type: Type): Promise<void> => {
    run = startReconciler(cluster, type);
    await run.settled();
  };
  const written = (): unknown[] =>
    cluster.takeWriteDetails().map(({ body }) => (body as PersistentVolumeClaim).metadata?.finalizers);
  const mounting = (name: string) =>
    pod(name).with((object) => {
      object.spec!.volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
    });

  it('keeps the finalizers of others on a deleted claim that no pod uses', async () => {
    cluster.add(claim(['kubernetes.io/pvc-protection', 'example.com/other']), mounting('waiting'));
    await start(ClaimProtectionReconciler);
    expect(written()).toEqual([['example.com/other']]);
  });

  it('does not touch claims that are not deleted', async () => {
    cluster.add(claim(['kubernetes.io/pvc-protection'], false));
    await start(ClaimProtectionReconciler);
    expect(written()).toEqual([]);
  });

  it('releases a deleted claim when the last scheduled pod with it is gone', async () => {
    cluster.add(claim(['kubernetes.io/pvc-protection']), mounting('app').on('n1'));
    await start(ClaimProtectionReconciler);
    expect(written()).toEqual([]);
    cluster.remove(resources.pods, 'default/app');
    await run.settled();
    expect(written()).toEqual([[]]);
  });

  it('releases a deleted VolumeAttributesClass when the last claim with it is gone', async () => {
    cluster.add(
      {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'VolumeAttributesClass',
        metadata: { name: 'gold', finalizers: ['kubernetes.io/vac-protection'], deletionTimestamp },
      },
      { ...claim([], false), status: { currentVolumeAttributesClassName: 'gold' } } as PersistentVolumeClaim,
    );
    await start(AttributesClassProtectionReconciler);
    expect(written()).toEqual([]);
    cluster.remove(resources.persistentVolumeClaims, 'default/data');
    await run.settled();
    expect(written()).toEqual([[]]);
  });

  it('releases a deleted volume unless it is bound', async () => {
    cluster.add(volume('Bound'));
    await start(VolumeProtectionReconciler);
    expect(written()).toEqual([]);
    cluster.edit(resources.persistentVolumes, 'disk', (object) => (object.status = { phase: 'Released' }));
    await run.settled();
    expect(written()).toEqual([[]]);
  });
});
