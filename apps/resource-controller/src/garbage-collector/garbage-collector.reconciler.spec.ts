import { type ClusterRole, type ConfigMap, resources, type Secret } from '#api';
import { type KubernetesObject, type OwnerReference } from '#machinery';
import { FakeCluster, type ReconcilerRun, startReconciler } from '#testing';
import { GarbageCollectorReconciler } from './garbage-collector.reconciler';

type Metadata = Partial<NonNullable<ConfigMap['metadata']>>;

const configMap = (name: string, uid: string, metadata: Metadata = {}): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'default', uid, ...metadata },
});
const clusterRole = (name: string, metadata: Metadata = {}): ClusterRole => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  metadata: { name, uid: name, ...metadata },
  rules: [],
});
const ownedBy = (uid: string, name = uid, extra: Partial<OwnerReference> = {}): OwnerReference => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  name,
  uid,
  ...extra,
});
const blocking = { blockOwnerDeletion: true };
const foreground: Metadata = { deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: ['foregroundDeletion'] };

describe('the garbage collector', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun | undefined;

  const collect = async (...objects: KubernetesObject[]): Promise<string[]> => {
    cluster = new FakeCluster().add(...objects);
    const config = { clientAs: () => cluster.client, recorderAs: cluster.recorder, rootCa: '' };
    run = startReconciler(cluster, GarbageCollectorReconciler, { config });
    await run.settled();
    return cluster.takeWrites();
  };
  const names = (): string[] =>
    cluster
      .list(resources.configMaps)
      .map(({ metadata }) => metadata!.name!)
      .sort();

  afterEach(() => run?.stop());

  it('keeps objects without owners and objects whose owner exists', async () => {
    expect(await collect(configMap('a', 'a'), configMap('b', 'b', { ownerReferences: [ownedBy('a')] }))).toEqual([]);
  });

  it('deletes an object whose only owner is gone, and then its dependents', async () => {
    const writes = await collect(
      configMap('b', 'b', { ownerReferences: [ownedBy('gone')] }),
      configMap('c', 'c', { ownerReferences: [ownedBy('b')] }),
    );
    expect(writes).toEqual(['delete configmaps default/b', 'delete configmaps default/c']);
  });

  it.each<[string, OwnerReference]>([
    ['UID', ownedBy('old', 'a')],
    ['name', ownedBy('a', 'other')],
    ['kind', ownedBy('a', 'a', { kind: 'Secret' })],
    ['group', ownedBy('a', 'a', { apiVersion: 'apps/v1', kind: 'ReplicaSet' })],
  ])('treats an owner with another %s as absent', async (_, reference) => {
    await collect(configMap('a', 'a'), configMap('b', 'b', { ownerReferences: [reference] }));
    expect(names()).toEqual(['a']);
  });

  it('removes references to absent owners from an object that has another owner', async () => {
    await collect(configMap('a', 'a'), configMap('b', 'b', { ownerReferences: [ownedBy('gone'), ownedBy('a')] }));
    expect(cluster.get(resources.configMaps, 'default/b')?.metadata?.ownerReferences).toEqual([ownedBy('a')]);
  });

  it('leaves objects alone whose owner is of an unknown kind', async () => {
    const foreign = { apiVersion: 'example.com/v1', kind: 'Widget', name: 'w', uid: 'w' };
    expect(await collect(configMap('b', 'b', { ownerReferences: [foreign, ownedBy('gone')] }))).toEqual([]);
  });

  describe('with owners in another namespace', () => {
    const owner = configMap('a', 'a');

    it('deletes the dependent and says why', async () => {
      await collect(owner, configMap('b', 'b', { namespace: 'other', ownerReferences: [ownedBy('a')] }));
      expect(names()).toEqual(['a']);
      expect(cluster.events).toEqual([
        'Warning OwnerRefInvalidNamespace ConfigMap/b: ownerRef [v1/ConfigMap, namespace: other, name: a, uid: a] does not exist in namespace "other"',
      ]);
    });

    it('never deletes cluster-scoped objects', async () => {
      await collect(owner, clusterRole('role', { ownerReferences: [ownedBy('a', 'a', blocking)] }));
      expect(cluster.events).toEqual([
        'Warning OwnerRefInvalidNamespace ClusterRole/role: ownerRef [v1/ConfigMap, namespace: , name: a, uid: a] does not exist in namespace ""',
      ]);
      await cluster.client.delete(resources.configMaps, { namespace: 'default', name: 'a' });
      await run!.settled();
      expect(cluster.get(resources.clusterRoles, 'role')).toBeDefined();
    });

    it('does not let them block foreground deletion', async () => {
      const reference = ownedBy('a', 'a', blocking);
      await collect(configMap('a', 'a', foreground), clusterRole('role', { ownerReferences: [reference] }));
      expect(names()).toEqual([]);
      expect(cluster.get(resources.clusterRoles, 'role')?.metadata?.ownerReferences).toEqual([reference]);
    });
  });

  it('accepts cluster-scoped owners from any namespace', async () => {
    const reference = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', name: 'role', uid: 'role' };
    await collect(clusterRole('role'), configMap('b', 'b', { ownerReferences: [reference] }));
    expect(names()).toEqual(['b']);
    await cluster.client.delete(resources.clusterRoles, { namespace: '', name: 'role' });
    await run!.settled();
    expect(names()).toEqual([]);
  });

  describe('foreground deletion', () => {
    it('deletes the dependents first', async () => {
      const writes = await collect(
        configMap('a', 'a', foreground),
        configMap('b', 'b', { ownerReferences: [ownedBy('a', 'a', blocking)] }),
      );
      expect(writes).toEqual(['delete configmaps default/b', 'patch configmaps default/a']);
      expect(names()).toEqual([]);
    });

    it('also deletes dependents that do not block it', async () => {
      await collect(configMap('a', 'a', foreground), configMap('b', 'b', { ownerReferences: [ownedBy('a')] }));
      expect(names()).toEqual([]);
    });

    it('continues when a dependent stops blocking it', async () => {
      const held = { ...foreground, finalizers: ['example.com/held'], ownerReferences: [ownedBy('a', 'a', blocking)] };
      await collect(configMap('a', 'a', foreground), configMap('b', 'b', held));
      expect(names()).toEqual(['a', 'b']);
      cluster.edit(resources.configMaps, 'default/b', ({ metadata }) => delete metadata!.ownerReferences);
      await run!.settled();
      expect(names()).toEqual(['b']);
    });

    it('keeps a dependent that has another owner', async () => {
      const references = [ownedBy('a', 'a', blocking), ownedBy('c')];
      await collect(
        configMap('a', 'a', foreground),
        configMap('b', 'b', { ownerReferences: references }),
        configMap('c', 'c'),
      );
      expect(names()).toEqual(['b', 'c']);
    });
  });

  describe('owners in a circle', () => {
    const circle = (...terminating: string[]): ConfigMap[] =>
      [
        ['a', 'c'],
        ['b', 'a'],
        ['c', 'b'],
      ].map(([name = '', owner = '']) =>
        configMap(name, name, {
          ownerReferences: [ownedBy(owner, owner, blocking)],
          ...(terminating.includes(name) ? foreground : {}),
        }),
      );

    it.each([[['a']], [['a', 'b']], [['a', 'b', 'c']]])(
      'are collected after foreground deletion of %j',
      async (deleted) => {
        await collect(...circle(...deleted));
        expect(names()).toEqual([]);
      },
    );

    it('are collected after background deletion', async () => {
      expect(await collect(...circle())).toEqual([]);
      await cluster.client.delete(resources.configMaps, { namespace: 'default', name: 'b' });
      await run!.settled();
      expect(names()).toEqual([]);
    });

    it('still wait for dependents outside the circle', async () => {
      const secret: Secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's', namespace: 'default' } };
      Object.assign(secret.metadata!, {
        finalizers: ['example.com/held'],
        ownerReferences: [ownedBy('a', 'a', blocking)],
      });
      await collect(...circle('a'), secret);
      expect(names()).toContain('a');
      cluster.remove(resources.secrets, 'default/s');
      await run!.settled();
      expect(names()).toEqual([]);
    });
  });

  it('orphans dependents: they stay, without the reference', async () => {
    const owner = configMap('a', 'a', { ...foreground, finalizers: ['orphan'] });
    await collect(owner, configMap('b', 'b', { ownerReferences: [ownedBy('a')] }));
    expect(names()).toEqual(['b']);
    expect(cluster.get(resources.configMaps, 'default/b')?.metadata?.ownerReferences ?? []).toEqual([]);
  });
});
