import { Cluster, resources } from 'nestor/testing';

test('runs two clusters from an ES module', async () => {
  const clusters = await Promise.all([
    Cluster.start({ timeoutMs: 240_000 }),
    Cluster.start({ nodes: 0, timeoutMs: 240_000 }),
  ]);
  const counts = await Promise.all(clusters.map(({ client }) => client.list(resources.nodes)));
  expect(counts.map(({ items }) => items.length)).toStrictEqual([1, 0]);
  await Promise.all(clusters.map((cluster) => cluster.stop()));
});
