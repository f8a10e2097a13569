import { type ClusterRole, defaultClusterRoles, type PolicyRule, resources } from '#api';
import { FakeCluster, type ReconcilerRun, startReconciler } from '#testing';
import { ClusterRoleAggregationReconciler } from './cluster-role-aggregation.reconciler';

const rule = (resource: string): PolicyRule => ({ apiGroups: ['example.com'], resources: [resource], verbs: ['get'] });
const role = (name: string, labels: Record<string, string>, ...rules: PolicyRule[]): ClusterRole => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  metadata: { name, labels },
  rules,
});
const aggregated = (name: string, labels: Record<string, string>, ...parts: string[]): ClusterRole => ({
  ...role(name, labels),
  aggregationRule: { clusterRoleSelectors: parts.map((part) => ({ matchLabels: { part } })) },
});

describe('ClusterRole aggregation', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;

  const start = async (...roles: ClusterRole[]): Promise<void> => {
    cluster = new FakeCluster().add(...roles);
    const config = { clientAs: () => cluster.client, recorderAs: cluster.recorder, rootCa: '' };
    run = startReconciler(cluster, ClusterRoleAggregationReconciler, { config });
    await run.settled();
  };
  const rulesOf = (name: string): string[] | undefined =>
    cluster.get(resources.clusterRoles, name)?.rules?.flatMap(({ resources: named = [] }) => named);

  afterEach(() => run.stop());

  it('collects the rules of selected roles, each once, by selector and name', async () => {
    await start(
      aggregated('all', {}, 'x', 'y'),
      role('b', { part: 'x' }, rule('2')),
      role('a', { part: 'x' }, rule('1')),
      role('c', { part: 'y' }, rule('0'), rule('1')),
      role('d', { part: 'z' }, rule('3')),
    );
    expect(rulesOf('all')).toEqual(['1', '2', '0']);
  });

  it('follows changes, also through roles that are aggregated themselves', async () => {
    await start(aggregated('outer', {}, 'inner'), aggregated('inner', { part: 'inner' }, 'x'));
    cluster.add(role('a', { part: 'x' }, rule('1')));
    await run.settled();
    expect([rulesOf('inner'), rulesOf('outer')]).toEqual([['1'], ['1']]);
    cluster.remove(resources.clusterRoles, 'a');
    await run.settled();
    expect([rulesOf('inner'), rulesOf('outer')]).toEqual([[], []]);
  });

  it('extends view, edit and admin, whose default rules it leaves as they are', async () => {
    await start(...defaultClusterRoles());
    expect(cluster.takeWrites()).toEqual([]);
    cluster.add(role('widgets', { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' }, rule('widgets')));
    await run.settled();
    for (const name of ['view', 'edit', 'admin']) expect(rulesOf(name)).toContain('widgets');
  });
});
