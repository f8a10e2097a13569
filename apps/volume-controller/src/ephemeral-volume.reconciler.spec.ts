import { resources } from '#api';
import { FakeCluster, pod, type ReconcilerRun, startReconciler } from '#testing';
import { EphemeralVolumeReconciler } from './ephemeral-volume.reconciler';

const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };

describe('generic ephemeral volumes', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;
  beforeEach(() => {
    const volumeClaimTemplate = { metadata: { labels: { app: 'a' } }, spec };
    const user = pod('a').uid('pod-1');
    cluster = new FakeCluster().add(
      user.with((object) => (object.spec!.volumes = [{ name: 'scratch', ephemeral: { volumeClaimTemplate } }])),
    );
    const config = { clientAs: () => cluster.client };
    run = startReconciler(cluster, EphemeralVolumeReconciler, { config });
  });
  afterEach(() => run.stop());

  const claim = () => cluster.get(resources.persistentVolumeClaims, 'default/a-scratch');

  it('have a claim that belongs to the pod, and get a new one if it is deleted', async () => {
    await run.settled();
    expect(claim()).toMatchObject({
      metadata: { labels: { app: 'a' }, ownerReferences: [{ kind: 'Pod', name: 'a', uid: 'pod-1', controller: true }] },
      spec,
    });
    cluster.remove(resources.persistentVolumeClaims, 'default/a-scratch');
    await run.settled();
    expect(claim()).toBeDefined();
  });

  it('do not use a claim of somebody else', async () => {
    const metadata = { namespace: 'default', name: 'a-scratch' };
    cluster.add({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata });
    await run.settled();
    expect(cluster.events).toEqual([
      'Warning FailedBinding Pod/a: ephemeral volume scratch: PVC default/a-scratch was not created for pod default/a (pod is not owner)',
    ]);
  });
});
