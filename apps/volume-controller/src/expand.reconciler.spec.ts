import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { FakeCluster, type ReconcilerRun, startReconciler } from '#testing';
import { ExpandReconciler } from './expand.reconciler';

describe('the expansion of a volume', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;
  const start = (provisioner: string): void => {
    const claim: PersistentVolumeClaim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'default', name: 'data', uid: 'claim' },
      spec: { volumeName: 'disk', resources: { requests: { storage: '2Gi' } } },
      status: { phase: 'Bound', capacity: { storage: '1Gi' } },
    };
    const volume: PersistentVolume = {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: 'disk', annotations: { 'pv.kubernetes.io/provisioned-by': provisioner } },
      spec: {
        capacity: { storage: '1Gi' },
        claimRef: { namespace: 'default', name: 'data', uid: 'claim' },
        local: { path: '/disk' },
      },
    };
    cluster = new FakeCluster().add(claim, volume);
    run = startReconciler(cluster, ExpandReconciler);
  };
  afterEach(() => run.stop());

  it('changes only the objects if the volume is a directory of a node', async () => {
    start('nestor.dev/local-path');
    await run.settled();
    const capacity = { storage: '2Gi' };
    expect(cluster.get(resources.persistentVolumes, 'disk')?.spec).toMatchObject({ capacity });
    expect(cluster.get(resources.persistentVolumeClaims, 'default/data')?.status).toEqual({
      phase: 'Bound',
      capacity,
      allocatedResources: capacity,
    });
    expect(cluster.events).toEqual([
      'Normal VolumeResizeSuccessful PersistentVolumeClaim/data: Resize volume succeeded',
    ]);
  });

  it('is left to the controller of an external provisioner', async () => {
    start('example.com/disks');
    await run.settled();
    expect(cluster.takeWrites()).toEqual([]);
    expect(cluster.events).toEqual([
      'Normal ExternalExpanding PersistentVolumeClaim/data: waiting for an external controller to expand this PVC',
    ]);
  });
});
