import { type CustomResourceDefinition, customResources, type ResourceQuota, resources, type Service } from '#api';
import { FakeCluster, pod, type ReconcilerRun, startReconciler } from '#testing';
import { ResourceQuotaReconciler } from './resource-quota.reconciler';

const quota = (hard: Record<string, string>): ResourceQuota => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { namespace: 'default', name: 'q' },
  spec: { hard },
});

const names = { plural: 'backups', kind: 'Backup' };
const crd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'backups.example.com' },
  spec: {
    group: 'example.com',
    names,
    scope: 'Namespaced',
    versions: [{ name: 'v1', served: true, storage: true }],
  },
  status: { acceptedNames: names, conditions: [{ type: 'Established', status: 'True' }] },
} as CustomResourceDefinition;

describe('status of resource quotas', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;
  beforeEach(() => (cluster = new FakeCluster()));
  afterEach(() => run.stop());

  const start = async (): Promise<void> => {
    const config = { clientAs: () => cluster.client, recorderAs: cluster.recorder, rootCa: '' };
    run = startReconciler(cluster, ResourceQuotaReconciler, { config });
    await run.settled();
  };
  const written = (): unknown[] => cluster.takeWriteDetails().map(({ body }) => (body as ResourceQuota).status);

  it('has the limits, and what the objects of the namespace use', async () => {
    cluster.add(quota({ pods: '5', 'count/configmaps': '2' }), pod('a'));
    await start();
    expect(written()).toEqual([
      { hard: { pods: '5', 'count/configmaps': '2' }, used: { pods: '1', 'count/configmaps': '0' } },
    ]);
  });

  it('is updated when an object is deleted', async () => {
    cluster.add(quota({ pods: '5' }), pod('a'), pod('b'));
    await start();
    cluster.takeWrites();
    cluster.remove(resources.pods, 'default/a');
    await run.settled();
    expect(written()).toEqual([{ hard: { pods: '5' }, used: { pods: '1' } }]);
  });

  it('is updated when an object is replaced', async () => {
    cluster.add(quota({ pods: '5' }), pod('a'));
    await start();
    cluster.takeWrites();
    cluster.hold();
    cluster.remove(resources.pods, 'default/a');
    cluster.add(pod('a'));
    // The gateway has counted both.
    cluster.edit(resources.resourceQuotas, 'default/q', ({ status }) =>
      Object.assign(status!, { used: { pods: '2' } }),
    );
    cluster.release();
    await run.settled();
    expect(written()).toEqual([{ hard: { pods: '5' }, used: { pods: '1' } }]);
  });

  it('is updated when an object uses less', async () => {
    const service: Service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace: 'default', name: 's' },
      spec: { type: 'NodePort', ports: [{ port: 80 }] },
    };
    cluster.add(quota({ 'services.nodeports': '5' }), service);
    await start();
    cluster.takeWrites();
    cluster.edit(resources.services, 'default/s', ({ spec }) => Object.assign(spec!, { type: 'ClusterIP' }));
    await run.settled();
    expect(written()).toEqual([{ hard: { 'services.nodeports': '5' }, used: { 'services.nodeports': '0' } }]);
  });

  it('counts custom resources as soon as they are defined', async () => {
    const hard = { 'count/backups.example.com': '5' };
    cluster.add(quota(hard));
    await start();
    expect(written()).toEqual([{ hard, used: {} }]);
    const backups = customResources(crd)[0]!;
    await cluster.client.create(backups, { metadata: { namespace: 'default', name: 'a' } });
    cluster.takeWrites();
    cluster.add(crd);
    await run.settled();
    expect(written()).toEqual([{ hard, used: { 'count/backups.example.com': '1' } }]);
    cluster.remove(backups, 'default/a');
    await run.settled();
    expect(written()).toEqual([{ hard, used: { 'count/backups.example.com': '0' } }]);
  });
});
