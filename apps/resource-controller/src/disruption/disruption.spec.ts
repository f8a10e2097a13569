import { type Pod, type PodDisruptionBudget, resources } from '#api';
import { type KubernetesObject, type OwnerReference } from '#machinery';
import { type Buildable, FakeCluster, pod, type ReconcilerRun, startReconciler } from '#testing';
import { DisruptionReconciler } from './disruption.reconciler';
import { StaleDisruptionReconciler } from './stale-disruption.reconciler';

const MINUTE = 60_000;

type Spec = PodDisruptionBudget['spec'];
const budget = (spec: Spec, name = 'web'): PodDisruptionBudget => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { namespace: 'default', name, generation: 1 },
  spec: { selector: { matchLabels: { app: 'web' } }, ...spec },
});
const controller = (apiVersion: string, kind: string, name: string): OwnerReference => ({
  apiVersion,
  kind,
  name,
  uid: name,
  controller: true,
});
const workload = (apiVersion: string, kind: string, name: string, replicas: number, owner?: OwnerReference) =>
  ({
    apiVersion,
    kind,
    metadata: { namespace: 'default', name, uid: name, ...(owner === undefined ? {} : { ownerReferences: [owner] }) },
    spec: { replicas },
  }) as KubernetesObject;
const ready = (name: string, owner?: OwnerReference, isReady = true): Buildable =>
  pod(name).with((object: Pod) => {
    object.metadata = { ...object.metadata, labels: { app: 'web' }, ...(owner && { ownerReferences: [owner] }) };
    object.status = { phase: 'Running', conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] };
  });

describe('PodDisruptionBudget status', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;

  const start = async (...objects: (KubernetesObject | Buildable)[]): Promise<void> => {
    cluster = new FakeCluster().add(...objects);
    const config = { clientAs: () => cluster.client, recorderAs: cluster.recorder, rootCa: '' };
    run = startReconciler(cluster, DisruptionReconciler, { config });
    await run.settled();
  };
  const status = (name = 'web'): PodDisruptionBudget['status'] =>
    cluster.get(resources.podDisruptionBudgets, `default/${name}`)?.status as PodDisruptionBudget['status'];
  const counts = (): unknown[] => {
    const { expectedPods, desiredHealthy, currentHealthy, disruptionsAllowed } = status()!;
    return [expectedPods, desiredHealthy, currentHealthy, disruptionsAllowed];
  };

  afterEach(() => run.stop());

  it('counts matching pods for an integer minAvailable', async () => {
    await start(budget({ minAvailable: 2 }), ready('a'), ready('b'), ready('c'), ready('d', undefined, false));
    expect(counts()).toEqual([4, 2, 3, 1]);
    expect(status()).toMatchObject({
      observedGeneration: 1,
      conditions: [{ type: 'DisruptionAllowed', status: 'True', reason: 'SufficientPods', observedGeneration: 1 }],
    });
  });

  it('follows pods as they come and go', async () => {
    await start(budget({ minAvailable: 1 }));
    expect(counts()).toEqual([0, 1, 0, 0]);
    cluster.add(ready('a'), ready('b'));
    await run.settled();
    expect(counts()).toEqual([2, 1, 2, 1]);
    cluster.remove(resources.pods, 'default/a');
    await run.settled();
    expect(counts()).toEqual([1, 1, 1, 0]);
    expect(status()?.conditions).toMatchObject([{ status: 'False', reason: 'InsufficientPods' }]);
  });

  it.each<[string, KubernetesObject[], OwnerReference]>([
    [
      'Deployment',
      [
        workload('apps/v1', 'Deployment', 'd', 4),
        workload('apps/v1', 'ReplicaSet', 'r', 2, controller('apps/v1', 'Deployment', 'd')),
      ],
      controller('apps/v1', 'ReplicaSet', 'r'),
    ],
    ['ReplicaSet', [workload('apps/v1', 'ReplicaSet', 'r', 4)], controller('apps/v1', 'ReplicaSet', 'r')],
    ['StatefulSet', [workload('apps/v1', 'StatefulSet', 's', 4)], controller('apps/v1', 'StatefulSet', 's')],
    [
      'ReplicationController',
      [workload('v1', 'ReplicationController', 'c', 4)],
      controller('v1', 'ReplicationController', 'c'),
    ],
  ])('takes the scale of a %s for percentages and maxUnavailable', async (_, workloads, owner) => {
    const pods = ['a', 'b', 'c'].map((name) => ready(name, owner));
    await start(budget({ maxUnavailable: '25%' }), ...workloads, ...pods);
    expect(counts()).toEqual([4, 3, 3, 0]);
    cluster.edit(resources.podDisruptionBudgets, 'default/web', (object) => (object.spec!.maxUnavailable = 2));
    await run.settled();
    expect(counts()).toEqual([4, 2, 3, 1]);
  });

  it('allows nothing if the scale cannot be found', async () => {
    const owner = controller('example.com/v1', 'Widget', 'w');
    const raw = jest.fn((): Promise<never> => Promise.reject(new Error('no such group')));
    cluster = new FakeCluster().add(budget({ minAvailable: '50%' }), ready('a', owner));
    const client = { ...cluster.client, raw };
    const config = { clientAs: () => client, recorderAs: cluster.recorder, rootCa: '' };
    run = startReconciler(cluster, DisruptionReconciler, { config });
    await run.settled();
    expect(status()).toMatchObject({
      disruptionsAllowed: 0,
      conditions: [{ type: 'DisruptionAllowed', status: 'False', reason: 'SyncFailed', message: 'no such group' }],
    });
  });

  it('counts evicted pods as unhealthy until they are deleted, for two minutes at most', async () => {
    await start(budget({ minAvailable: 1 }), ready('a'), ready('b'));
    cluster.edit(resources.podDisruptionBudgets, 'default/web', (object) => {
      object.status!.disruptedPods = { a: new Date(cluster.clock.now()).toISOString(), gone: '2026-01-01T00:00:00Z' };
    });
    await run.settled();
    expect(counts()).toEqual([2, 1, 1, 0]);
    expect(Object.keys(status()?.disruptedPods ?? {})).toEqual(['a']);
    await cluster.clock.advance(2 * MINUTE + 1000);
    await run.settled();
    expect(counts()).toEqual([2, 1, 2, 1]);
    expect(status()?.disruptedPods ?? {}).toEqual({});
  });

  it('reports each change of a pod with several budgets', async () => {
    await start(budget({ minAvailable: 1 }), budget({ minAvailable: 1 }, 'other'));
    cluster.add(ready('a'));
    await run.settled();
    const overlaps = (): string[] => cluster.events.filter((event) => event.includes('MultiplePodDisruptionBudgets'));
    const expected =
      'Warning MultiplePodDisruptionBudgets Pod/a: ' +
      'Pod "default"/"a" matches multiple PodDisruptionBudgets.  Chose "other" arbitrarily.';
    expect(overlaps()).toEqual([expected]);
    cluster.edit(resources.podDisruptionBudgets, 'default/web', (object) => (object.metadata!.labels = { x: 'y' }));
    await run.settled();
    expect(overlaps()).toHaveLength(1);
  });

  it('is written only when it changes', async () => {
    await start(budget({ minAvailable: 1 }), ready('a'));
    expect(cluster.takeWrites()).toEqual(['update poddisruptionbudgets.policy/status default/web']);
    cluster.edit(resources.pods, 'default/a', (object) => (object.metadata!.annotations = { x: 'y' }));
    await run.settled();
    expect(cluster.takeWrites()).toEqual([]);
  });
});

it('resets DisruptionTarget of pods that are not deleted within two minutes', async () => {
  const cluster = new FakeCluster();
  const lastTransitionTime = new Date(cluster.clock.now()).toISOString();
  const marked = pod('a').with((object: Pod) => {
    const condition = { type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI', lastTransitionTime };
    object.status = { phase: 'Running', conditions: [condition] };
  });
  cluster.add(marked);
  const config = { clientAs: () => cluster.client, recorderAs: cluster.recorder, rootCa: '' };
  const run = startReconciler(cluster, StaleDisruptionReconciler, { config });
  await run.settled();
  expect(cluster.takeWrites()).toEqual([]);
  await cluster.clock.advance(2 * MINUTE);
  await run.settled();
  expect(cluster.get(resources.pods, 'default/a')?.status?.conditions).toMatchObject([
    { type: 'DisruptionTarget', status: 'False' },
  ]);
  run.stop();
});
