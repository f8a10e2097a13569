import { type Pod, type StatefulSet, resources } from '#api';
import { FakeCluster, apiError, pod, startReconciler, statefulSet } from '#testing';
import { StatefulSetReconciler } from './statefulset.reconciler';

const web = () => statefulSet('web').uid('u-web');

function setUp(...objects: Parameters<FakeCluster['add']>) {
  const cluster = new FakeCluster().add(...objects);
  cluster.hasGracefulPods = true;
  const dependencies = cluster.dependencies();
  const run = startReconciler(cluster, StatefulSetReconciler, dependencies);
  const metrics = () => dependencies.metrics.metrics();
  const podNames = () => cluster.list(resources.pods).map(({ metadata }) => metadata?.name);
  const revisionOf = (name: string) =>
    cluster.get(resources.pods, `default/${name}`)?.metadata?.labels?.['controller-revision-hash'];
  const status = () => cluster.get(resources.statefulSets, 'default/web')?.status;
  const edit = (change: (spec: NonNullable<StatefulSet['spec']>) => void) =>
    cluster.edit(resources.statefulSets, 'default/web', (set) => {
      change(set.spec!);
      set.metadata!.generation = (set.metadata?.generation ?? 0) + 1;
    });
  /** Starts pods and removes deleted ones, as node agents do, until nothing changes. @returns writes of pods, in order */
  const runPods = async (): Promise<string[]> => {
    const writes: string[] = [];
    for (;;) {
      await run.settled();
      const made = cluster
        .takeWrites()
        .flatMap((write) => /^(.*) pods default\/(.*)$/.exec(write)?.slice(1).join(' ') ?? []);
      const pending = cluster.list(resources.pods).filter(({ status: { phase } = {} }) => phase === 'Pending');
      for (const { metadata } of pending) {
        cluster.edit(resources.pods, `default/${metadata?.name}`, (object) => (object.status = ready));
      }
      cluster.finish();
      writes.push(...made);
      if (made.length === 0 && pending.length === 0) return writes;
    }
  };
  return { cluster, run, metrics, podNames, revisionOf, status, edit, runPods };
}

const ready: Pod['status'] = pod('x').ready().build().status;

it('creates pods in order, with stable names', async () => {
  const { cluster, run, status, runPods } = setUp(web().replicas(3));
  await run.settled();
  expect(cluster.list(resources.pods)).toMatchObject([
    {
      metadata: {
        name: 'web-0',
        generateName: 'web-',
        labels: {
          app: 'web',
          'statefulset.kubernetes.io/pod-name': 'web-0',
          'apps.kubernetes.io/pod-index': '0',
          'controller-revision-hash': status()?.updateRevision,
        },
        ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: 'u-web', controller: true }],
      },
      spec: { hostname: 'web-0', subdomain: 'web', containers: [{ name: 'main' }] },
    },
  ]);
  expect(await runPods()).toEqual(['create web-0', 'create web-1', 'create web-2']);
  expect(cluster.events).toEqual(
    [0, 1, 2].map(
      (ordinal) => `Normal SuccessfulCreate StatefulSet/web: create Pod web-${ordinal} in StatefulSet web successful`,
    ),
  );
  const revision = status()?.updateRevision;
  expect(status()).toEqual({
    observedGeneration: 1,
    replicas: 3,
    readyReplicas: 3,
    availableReplicas: 3,
    currentReplicas: 3,
    updatedReplicas: 3,
    currentRevision: revision,
    updateRevision: revision,
    collisionCount: 0,
  });
});

it('scales down from the highest ordinal', async () => {
  const { cluster, edit, runPods } = setUp(web().replicas(3));
  await runPods();
  cluster.events.length = 0;
  edit((spec) => (spec.replicas = 1));
  expect(await runPods()).toEqual(['delete web-2', 'delete web-1']);
  expect(cluster.events[0]).toBe(
    'Normal SuccessfulDelete StatefulSet/web: delete Pod web-2 in StatefulSet web successful',
  );
});

it('updates pods in reverse order, and rolls back to the old revision', async () => {
  const { cluster, edit, status, revisionOf, runPods } = setUp(web().replicas(2));
  await runPods();
  const first = status()?.currentRevision;
  edit((spec) => (spec.template.spec!.containers[0]!.image = 'new'));
  expect(await runPods()).toEqual(['delete web-1', 'create web-1', 'delete web-0', 'create web-0']);
  const second = status()?.currentRevision;
  expect([revisionOf('web-0'), revisionOf('web-1')]).toEqual([second, second]);
  expect(second).not.toBe(first);

  edit((spec) => (spec.template.spec!.containers[0]!.image = 'image'));
  await runPods();
  expect(status()).toMatchObject({ currentRevision: first, updateRevision: first });
  const revisions = cluster.list(resources.controllerRevisions);
  expect(Object.fromEntries(revisions.map(({ metadata, revision }) => [metadata?.name, revision]))).toEqual({
    [first!]: 3,
    [second!]: 2,
  });
});

it('shows the progress of an update in the status', async () => {
  const { cluster, run, edit, status, runPods } = setUp(web().replicas(3));
  await runPods();
  const first = status()?.currentRevision;
  edit((spec) => (spec.template.spec!.containers[0]!.image = 'new'));
  await run.settled();
  cluster.finish();
  await run.settled();
  expect(status()).toMatchObject({ currentRevision: first, currentReplicas: 2, updatedReplicas: 1, readyReplicas: 2 });
});

it('keeps revisions that pods use, and the newest others up to revisionHistoryLimit', async () => {
  const { cluster, edit, runPods } = setUp(
    web()
      .replicas(1)
      .with(({ spec }) => (spec!.revisionHistoryLimit = 1)),
  );
  for (const image of ['a', 'b', 'c']) {
    await runPods();
    edit((spec) => (spec.template.spec!.containers[0]!.image = image));
  }
  await runPods();
  expect(cluster.list(resources.controllerRevisions).map(({ revision }) => revision)).toEqual([3, 4]);
});

it('replaces failed pods under the same name', async () => {
  const { cluster, runPods } = setUp(web().replicas(2));
  await runPods();
  cluster.edit(resources.pods, 'default/web-0', (object) => (object.status = { phase: 'Failed', reason: 'Evicted' }));
  expect(await runPods()).toEqual(['delete web-0', 'create web-0']);
});

it('adopts matching orphans with its names, and releases pods that no longer match', async () => {
  const orphan = (name: string) => pod(name).labels({ app: 'web' }).ready();
  const { cluster, run, runPods } = setUp(web().replicas(2), orphan('web-0'), orphan('other-0'), orphan('web-x'));
  await run.settled();
  const labelsOf = (name: string) => cluster.get(resources.pods, `default/${name}`)?.metadata;
  expect(labelsOf('web-0')).toMatchObject({
    labels: { 'statefulset.kubernetes.io/pod-name': 'web-0', 'apps.kubernetes.io/pod-index': '0' },
    ownerReferences: [{ uid: 'u-web' }],
  });
  expect(labelsOf('other-0')?.ownerReferences).toBeUndefined();
  expect(labelsOf('web-x')?.ownerReferences).toBeUndefined();
  await runPods();
  cluster.edit(resources.pods, 'default/web-1', (object) => (object.metadata!.labels = { app: 'debug' }));
  await expect(run.settled()).rejects.toThrow('already exists');
  expect(labelsOf('web-1')?.ownerReferences ?? []).toEqual([]);
});

it('waits for minReadySeconds before it creates the next pod', async () => {
  const { cluster, run, status, podNames } = setUp(
    web()
      .replicas(2)
      .with(({ spec }) => (spec!.minReadySeconds = 10)),
  );
  await run.settled();
  const since = new Date(cluster.clock.now()).toISOString();
  cluster.edit(resources.pods, 'default/web-0', (object) => (object.status = pod('x').ready(since).build().status));
  await cluster.clock.advance(9000);
  await run.settled();
  expect(podNames()).toEqual(['web-0']);
  expect(status()).toMatchObject({ readyReplicas: 1, availableReplicas: 0 });
  await cluster.clock.advance(1000);
  await run.settled();
  expect(podNames()).toEqual(['web-0', 'web-1']);
  expect(status()).toMatchObject({ availableReplicas: 1 });
  run.stop();
});

describe('claims', () => {
  const withClaims = (whenDeleted = 'Retain', whenScaled = 'Retain') =>
    web().with(({ spec }) => {
      spec!.volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'] } }];
      spec!.persistentVolumeClaimRetentionPolicy = { whenDeleted, whenScaled };
    });
  const claimsIn = (cluster: FakeCluster) =>
    Object.fromEntries(
      cluster
        .list(resources.persistentVolumeClaims)
        .map(({ metadata }) => [
          metadata?.name ?? '',
          (metadata?.ownerReferences ?? []).map(({ name }) => name).join(),
        ]),
    );

  it('are created before their pod, which mounts them', async () => {
    const { cluster, run } = setUp(withClaims().replicas(1));
    await run.settled();
    expect(cluster.takeWrites().slice(1, 3)).toEqual([
      'create persistentvolumeclaims default/data-web-0',
      'create pods default/web-0',
    ]);
    expect(cluster.get(resources.pods, 'default/web-0')?.spec?.volumes).toEqual([
      { name: 'data', persistentVolumeClaim: { claimName: 'data-web-0' } },
    ]);
    expect(cluster.events[0]).toBe(
      'Normal SuccessfulCreate StatefulSet/web: create Claim data-web-0 Pod web-0 in StatefulSet web success',
    );
  });

  it('outlive their pods with the policy Retain', async () => {
    const { cluster, edit, runPods } = setUp(withClaims().replicas(2));
    await runPods();
    edit((spec) => (spec.replicas = 0));
    await runPods();
    expect(claimsIn(cluster)).toEqual({ 'data-web-0': '', 'data-web-1': '' });
  });

  it('belong to the set or to a surplus pod with the policy Delete', async () => {
    const { cluster, edit, runPods } = setUp(withClaims('Delete', 'Delete').replicas(2));
    await runPods();
    expect(claimsIn(cluster)).toEqual({ 'data-web-0': 'web', 'data-web-1': 'web' });
    edit((spec) => (spec.replicas = 1));
    await runPods();
    expect(claimsIn(cluster)).toEqual({ 'data-web-0': 'web', 'data-web-1': 'web-1' });
    // A new pod waits until the garbage collector has deleted the claim.
    edit((spec) => (spec.replicas = 2));
    expect(await runPods()).toEqual([]);
    cluster.remove(resources.persistentVolumeClaims, 'default/data-web-1');
    expect(await runPods()).toEqual(['create web-1']);
  });

  it('are created again for a pending pod', async () => {
    const { cluster, run } = setUp(withClaims().replicas(1));
    await run.settled();
    cluster.remove(resources.persistentVolumeClaims, 'default/data-web-0');
    await run.settled();
    expect(claimsIn(cluster)).toEqual({ 'data-web-0': '' });
  });

  it('delay their pod while they are being deleted', async () => {
    const { cluster, run, podNames } = setUp(withClaims().replicas(1));
    const name = 'data-web-0';
    cluster.add({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name, namespace: 'default', deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: ['x'] },
    });
    await expect(run.settled()).rejects.toThrow('pvc data-web-0 is being deleted');
    expect(podNames()).toEqual([]);
    expect(cluster.events).toEqual([
      'Warning FailedCreate StatefulSet/web: create Pod web-0 in StatefulSet web failed error: pvc data-web-0 is being deleted',
    ]);
    cluster.remove(resources.persistentVolumeClaims, `default/${name}`);
    await run.settled();
    expect(podNames()).toEqual(['web-0']);
  });

  it('are not created again for a surplus pod', async () => {
    const { cluster, run, edit } = setUp(withClaims().replicas(1));
    await run.settled();
    edit((spec) => (spec.replicas = 0));
    cluster.remove(resources.persistentVolumeClaims, 'default/data-web-0');
    await run.settled();
    expect(claimsIn(cluster)).toEqual({});
  });

  it('that cannot be created are reported', async () => {
    const { cluster, run, podNames } = setUp(withClaims().replicas(1));
    cluster.failNext('create', resources.persistentVolumeClaims, apiError(403, 'Forbidden', 'exceeded quota'));
    await expect(run.settled()).rejects.toThrow('failed to create PVC data-web-0: exceeded quota');
    expect(podNames()).toEqual([]);
    expect(cluster.events).toEqual([
      'Warning FailedCreate StatefulSet/web: create Claim data-web-0 for Pod web-0 in StatefulSet web failed error: exceeded quota',
      'Warning FailedCreate StatefulSet/web: create Pod web-0 in StatefulSet web failed error: failed to create PVC data-web-0: exceeded quota',
    ]);
  });
});

describe('with outdated caches', () => {
  it('repeats no write', async () => {
    const { cluster, run, metrics, edit, runPods } = setUp(web().replicas(2));
    await runPods();
    edit((spec) => (spec.replicas = 1));
    cluster.hold();
    for (let pass = 0; pass < 3; pass++) {
      run.queue.add('default/web');
      await run.settled();
    }
    expect(await metrics()).toMatch(/statefulset_controller_stale_sync_skips_total{group="",resource="pods"} [1-9]/);
    cluster.release();
    expect(await runPods()).toEqual(['delete web-1']);
  });

  it('continues after a crash between any two writes', async () => {
    const { cluster, runPods } = setUp(web().replicas(2));
    cluster.hold();
    for (let restarts = 0; restarts < 3; restarts++) {
      const restarted = startReconciler(cluster, StatefulSetReconciler);
      await restarted.settled().catch(() => undefined);
      restarted.stop();
    }
    cluster.release();
    await runPods();
    expect(cluster.list(resources.pods).map(({ metadata }) => metadata?.name)).toEqual(['web-0', 'web-1']);
    expect(cluster.list(resources.controllerRevisions)).toHaveLength(1);
  });
});

it('summarizes the changes of many parallel pods in one status update', async () => {
  const { cluster, run, status } = setUp(
    web()
      .replicas(30)
      .with(({ spec }) => (spec!.podManagementPolicy = 'Parallel')),
  );
  await run.settled();
  cluster.takeWrites();
  for (const { metadata } of cluster.list(resources.pods)) {
    cluster.edit(resources.pods, `default/${metadata?.name}`, (object) => (object.status = ready));
    await run.settled();
  }
  expect(cluster.takeWrites()).toEqual([]);
  await cluster.clock.advance(50);
  await run.settled();
  expect(cluster.takeWrites()).toEqual(['update statefulsets.apps/status default/web']);
  expect(status()).toMatchObject({ readyReplicas: 30 });
});

it('only counts the pods of a set that is being deleted', async () => {
  const { cluster, run, status, runPods } = setUp(web().replicas(2));
  await runPods();
  cluster.edit(resources.statefulSets, 'default/web', (set) => {
    set.metadata!.deletionTimestamp = '2026-01-01T00:00:00Z';
    set.metadata!.finalizers = ['foregroundDeletion'];
  });
  await cluster.client.delete(resources.pods, { namespace: 'default', name: 'web-1' });
  cluster.finish();
  cluster.takeWrites();
  await run.settled();
  expect(cluster.takeWrites()).toEqual(['update statefulsets.apps/status default/web']);
  expect(status()).toMatchObject({ replicas: 1, readyReplicas: 1 });
});
