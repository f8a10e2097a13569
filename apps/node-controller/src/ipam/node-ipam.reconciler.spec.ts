import { resources } from '#api';
import { FakeCluster, node, pod, settle, startReconciler } from '#testing';
import { NodeIpamReconciler } from './node-ipam.reconciler';

const start = (cluster: FakeCluster, dependencies = cluster.dependencies()) =>
  startReconciler(cluster, NodeIpamReconciler, { ...dependencies, config: { clusterCidrs: ['10.0.0.0/22'] } });
const blockOf = (cluster: FakeCluster, name: string): string | undefined =>
  cluster.get(resources.nodes, name)?.spec?.podCIDR;
const having = (name: string, podCIDR: string) => node(name).with((object) => (object.spec = { podCIDR }));

describe('pod CIDRs', () => {
  it('are unique, and do not overlap the CIDRs of existing nodes', async () => {
    const cluster = new FakeCluster().add(node('a'), having('b', '10.0.0.0/24'), node('c'));
    const run = start(cluster);
    await run.settled();
    const blocks = ['a', 'b', 'c'].map((name) => blockOf(cluster, name));
    expect(new Set(blocks).size).toBe(3);
    expect(blocks[1]).toBe('10.0.0.0/24');
    run.stop();
  });

  it('are unique if nodes are reconciled at the same time', async () => {
    const names = ['a', 'b', 'c'];
    const cluster = new FakeCluster().add(...names.map((name) => node(name)));
    const run = start(cluster);
    await settle();
    await Promise.all(
      cluster.informers
        .informer(resources.nodes)
        .lister.list()
        .map((one) => run.reconciler.reconcile(one)),
    );
    expect(names.map((name) => blockOf(cluster, name))).toEqual(['10.0.0.0/24', '10.0.1.0/24', '10.0.2.0/24']);
    run.stop();
  });

  it('have one block of each IP family', async () => {
    const cluster = new FakeCluster().add(node('a'), node('b'));
    const config = { clientAs: () => cluster.client, clusterCidrs: ['10.0.0.0/22', 'fd00::/62'] };
    const run = startReconciler(cluster, NodeIpamReconciler, { config });
    await run.settled();
    const blocks = ['a', 'b'].map((name) => cluster.get(resources.nodes, name)?.spec?.podCIDRs);
    expect(blocks).toEqual([
      ['10.0.0.0/24', 'fd00::/64'],
      ['10.0.1.0/24', 'fd00:0:0:1::/64'],
    ]);
    run.stop();
  });

  it('go to no other node while pods of a deleted node have addresses in them', async () => {
    const left = pod('left')
      .on('deleted')
      .with((object) => (object.status = { phase: 'Running', podIPs: [{ ip: '10.0.0.2' }] }));
    const cluster = new FakeCluster().add(left, node('a'), having('b', '10.0.2.0/23'));
    const run = start(cluster);
    await run.settled();
    cluster.add(node('deleted'));
    await run.settled();
    expect(['a', 'deleted'].map((name) => blockOf(cluster, name))).toEqual(['10.0.1.0/24', '10.0.0.0/24']);
    run.stop();
  });

  it('stay taken when one of two overlapping nodes is deleted', async () => {
    const cluster = new FakeCluster().add(having('a', '10.0.0.0/24'), having('b', '10.0.0.0/23'));
    const run = start(cluster);
    await run.settled();
    cluster.remove(resources.nodes, 'a');
    await run.settled();
    cluster.add(node('c'));
    await run.settled();
    expect(blockOf(cluster, 'c')).toBe('10.0.2.0/24');
    run.stop();
  });

  it('are counted', async () => {
    const cluster = new FakeCluster().add(node('a'), having('b', '10.0.0.0/24'));
    const dependencies = cluster.dependencies();
    const run = start(cluster, dependencies);
    await run.settled();
    cluster.remove(resources.nodes, 'b');
    await run.settled();
    const samples = (await dependencies.metrics.metrics()).split('\n').filter((line) => line.startsWith('node_ipam'));
    expect(samples.map((line) => line.replace('{clusterCIDR="10.0.0.0/22"}', ''))).toEqual([
      'node_ipam_controller_cidrset_cidrs_allocations_total 2',
      'node_ipam_controller_cidrset_cidrs_releases_total 1',
      'node_ipam_controller_cidrset_usage_cidrs 0.25',
      'node_ipam_controller_cirdset_max_cidrs 4',
    ]);
    run.stop();
  });

  it('are not assigned twice while the cache is out of date', async () => {
    const cluster = new FakeCluster().add(node('a'));
    const run = start(cluster);
    cluster.hold();
    await run.settled();
    cluster.release();
    cluster.add(node('b'));
    await run.settled();
    expect(blockOf(cluster, 'a')).not.toBe(blockOf(cluster, 'b'));
    run.stop();
  });

  it('are exhausted with an event, and reused after a node is deleted', async () => {
    const cluster = new FakeCluster().add(...['a', 'b', 'c', 'd', 'e'].map((name) => node(name)));
    const run = start(cluster);
    await expect(run.settled()).rejects.toThrow('no pod CIDR is left for node e');
    expect(cluster.events).toEqual(['Normal CIDRNotAvailable Node/e: Node e status is now: CIDRNotAvailable']);
    const freed = blockOf(cluster, 'b');
    cluster.remove(resources.nodes, 'b');
    await run.settled();
    run.queue.add('e');
    await run.settled();
    expect(blockOf(cluster, 'e')).toBe(freed);
    run.stop();
  });
});
