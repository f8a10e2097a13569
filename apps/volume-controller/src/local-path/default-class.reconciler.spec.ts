import { resources } from '#api';
import { FakeCluster, startReconciler } from '#testing';
import { DefaultClassReconciler } from './default-class.reconciler';

describe('the default StorageClass', () => {
  const classesAfterStart = async (cluster: FakeCluster): Promise<(string | undefined)[]> => {
    const run = startReconciler(cluster, DefaultClassReconciler);
    await run.settled();
    run.stop();
    return cluster.list(resources.storageClasses).map(({ metadata }) => metadata?.name);
  };

  it('is created in a new cluster', async () => {
    expect(await classesAfterStart(new FakeCluster())).toEqual(['local-path']);
  });

  it("comes back when another provisioner's class of its name is deleted", async () => {
    const theirs = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: 'local-path' } };
    const cluster = new FakeCluster().add(theirs);
    const run = startReconciler(cluster, DefaultClassReconciler);
    await run.settled();
    cluster.remove(resources.storageClasses, 'local-path');
    await run.settled();
    run.stop();
    expect(cluster.list(resources.storageClasses)).toMatchObject([{ provisioner: 'nestor.dev/local-path' }]);
  });

  it('is not created next to a class of the administrator', async () => {
    const own = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: 'disks' } };
    expect(await classesAfterStart(new FakeCluster().add(own))).toEqual(['disks']);
  });
});
