import { type StatefulSet, resources } from '#api';
import { indexByController } from '#controller';
import { FakeCluster } from '#testing';
import { RevisionHistory } from './revision-history';

const web = (image: string, revisionHistoryLimit = 10): StatefulSet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'web', namespace: 'default', uid: 'u-web', annotations: { 'kubernetes.io/change-cause': image } },
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'main', image }] } },
    revisionHistoryLimit,
  },
  status: { replicas: 0 },
});

function setUp() {
  const cluster = new FakeCluster().add(web('a'));
  const history = new RevisionHistory<StatefulSet>({
    client: cluster.client,
    ownerResource: resources.statefulSets,
    revisions: indexByController(cluster.informers.informer(resources.controllerRevisions)),
    hashLabel: 'hash',
  });
  const ensure = async (set: StatefulSet) => history.ensure(set, await history.of(set));
  const numbers = (): Record<string, number> =>
    Object.fromEntries(
      cluster
        .list(resources.controllerRevisions)
        .map(({ metadata, revision }) => [metadata?.annotations?.['kubernetes.io/change-cause'] ?? '', revision]),
    );
  return { cluster, history, ensure, numbers };
}

it('records each template once, and counts on after a rollback', async () => {
  const { cluster, ensure, numbers } = setUp();
  const { revision } = await ensure(web('a'));
  expect(revision).toMatchObject({
    metadata: {
      name: `web-${revision.metadata?.labels?.hash}`,
      labels: { app: 'web' },
      ownerReferences: [{ kind: 'StatefulSet', name: 'web', uid: 'u-web', controller: true }],
    },
    revision: 1,
  });
  await ensure(web('a'));
  await ensure(web('b'));
  expect(numbers()).toEqual({ a: 1, b: 2 });
  await ensure(web('a'));
  expect(numbers()).toEqual({ a: 3, b: 2 });
  expect(cluster.takeWrites()).toHaveLength(3);
});

it('finds the revision that it created before a crash', async () => {
  const { cluster, ensure } = setUp();
  cluster.hold();
  const before = await ensure(web('a'));
  const after = await ensure(web('a'));
  expect(after).toEqual(before);
  expect(cluster.list(resources.controllerRevisions)).toHaveLength(1);
});

it('chooses another name if a different template has the same hash', async () => {
  const { cluster, ensure } = setUp();
  const { revision } = await ensure(web('a'));
  cluster.remove(resources.controllerRevisions, `default/${revision.metadata?.name}`);
  cluster.add({
    ...revision,
    metadata: { ...revision.metadata, ownerReferences: [], labels: {} },
    data: { other: true },
  } as never);
  const retried = await ensure(web('a'));
  expect(retried.collisionCount).toBe(1);
  expect(retried.revision.metadata?.name).not.toBe(revision.metadata?.name);
});

it('adopts orphans, as after a deletion with --cascade=orphan', async () => {
  const { cluster, ensure, history } = setUp();
  const { revision } = await ensure(web('a'));
  cluster.edit(resources.controllerRevisions, `default/${revision.metadata?.name}`, (object) => {
    delete object.metadata?.ownerReferences;
  });
  const [adopted] = await history.of(web('a'));
  expect(adopted?.metadata?.ownerReferences).toMatchObject([{ uid: 'u-web' }]);
});

it('deletes the oldest revisions beyond the limit', async () => {
  const { ensure, history, numbers } = setUp();
  for (const image of ['a', 'b', 'c', 'd']) await ensure(web(image));
  const set = web('d', 1);
  const revisions = await history.of(set);
  await history.truncate(set, revisions, ({ revision }) => revision === 1 || revision === 4);
  expect(numbers()).toEqual({ a: 1, c: 3, d: 4 });
});
