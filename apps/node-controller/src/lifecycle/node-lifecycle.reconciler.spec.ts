import { type Lease, type Node, resources } from '#api';
import { type Bus, createInProcessBus, heartbeatSubject } from '#bus';
import { type Registry } from '#telemetry';
import { hasStaleStatus } from '#pods';
import { FakeCluster, node, pod, type ReconcilerRun, startReconciler } from '#testing';
import { NodeLifecycleReconciler } from './node-lifecycle.reconciler';

const notReady = ({ status }: Node): void => void (status!.conditions = [{ type: 'Ready', status: 'False' }]);
const lease = (name: string): Lease => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { name, namespace: 'kube-node-lease' },
  spec: { renewTime: '2026-01-01T00:00:00.000000Z' },
});

describe('node lifecycle', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;
  let metrics: Registry;

  const start = async (bus?: Bus): Promise<void> => {
    const config = { bus, clientAs: () => cluster.client, clusterCidrs: ['10.244.0.0/16'] };
    const dependencies = cluster.dependencies();
    ({ metrics } = dependencies);
    run = startReconciler(cluster, NodeLifecycleReconciler, { ...dependencies, config });
    await run.settled();
  };
  const pass = async (ms: number): Promise<void> => {
    await cluster.clock.advance(ms);
    await run.settled();
  };
  const taints = (name: string): string[] =>
    (cluster.get(resources.nodes, name)?.spec?.taints ?? []).map(({ key, effect }) => `${key}:${effect}`);
  const condition = (name: string, type: string): string | undefined =>
    cluster.get(resources.nodes, name)?.status?.conditions?.find((one) => one.type === type)?.status;

  beforeEach(() => (cluster = new FakeCluster()));
  afterEach(() => run.stop());

  it('does not change a ready node', async () => {
    cluster.add(node('n1').ready());
    await start();
    expect(cluster.takeWrites()).toEqual([]);
  });

  it('reports nodes that join and leave', async () => {
    cluster.add(node('n1').ready());
    await start();
    cluster.remove(resources.nodes, 'n1');
    await run.settled();
    expect(cluster.events).toEqual([
      'Normal RegisteredNode Node/n1: Node n1 event: Registered Node n1 in Controller',
      'Normal RemovingNode Node/n1: Node n1 event: Removing Node n1 from Controller',
    ]);
  });

  it('adds and removes taints with the conditions, and keeps other taints', async () => {
    cluster.add(node('n1').condition('Ready', 'False').condition('DiskPressure', 'True').taint('mine', 'NoSchedule'));
    cluster.add(node('n2').ready());
    await start();
    expect(taints('n1')).toEqual([
      'mine:NoSchedule',
      'node.kubernetes.io/not-ready:NoSchedule',
      'node.kubernetes.io/not-ready:NoExecute',
      'node.kubernetes.io/disk-pressure:NoSchedule',
    ]);
    cluster.edit(resources.nodes, 'n1', (object) => (object.status!.conditions = [{ type: 'Ready', status: 'True' }]));
    await run.settled();
    expect(taints('n1')).toEqual(['mine:NoSchedule']);
  });

  it.each([
    { nodes: 30, silent: 20, seconds: 10, pauseMs: 0 },
    { nodes: 120, silent: 1, seconds: 10, pauseMs: 20_000 },
    { nodes: 120, silent: 40, seconds: 50, pauseMs: 20_000 },
    // Further workers fall silent with them, and are back after seven seconds.
    { nodes: 120, silent: 2, returning: 40, seconds: 50, pauseMs: 20_000 },
    { nodes: 120, silent: 2, returning: 5, seconds: 10, pauseMs: 20_000 },
  ])('marks $silent of $nodes workers $seconds s after their last heartbeat on the bus', async (sizes) => {
    const bus = createInProcessBus({ clock: cluster.clock, random: () => 0 });
    const names = Array.from({ length: sizes.nodes }, (_, index) => `n${index}`);
    const annotations = { 'nestor.dev/strict-lease': 'true', 'nestor.dev/heartbeat-timeout': '10' };
    for (const name of names) {
      const own = { ...lease(name), spec: { leaseDurationSeconds: 150 } };
      cluster.add(node(name).ready(), { ...own, metadata: { ...own.metadata, annotations } });
    }
    await start(bus);
    const beat = async (senders: string[], seconds: number): Promise<string[]> => {
      for (let second = 0; second < seconds; second++) {
        await pass(1_000);
        for (const name of senders) bus.publish(heartbeatSubject('plain', `system:node:${name}`), {});
        await run.settled();
      }
      return names.filter((name) => condition(name, 'Ready') !== 'True');
    };
    expect(await beat(names, 15)).toEqual([]);
    expect(await beat(names.slice(sizes.silent + (sizes.returning ?? 0)), 6)).toEqual([]);
    expect(await beat(names.slice(sizes.silent), sizes.seconds - 7)).toEqual([]);
    expect(await beat(names.slice(sizes.silent), 1)).toEqual(names.slice(0, sizes.silent));
    const ask = () => bus.request(heartbeatSubject('receipt', 'system:node:n0'), {}, { deadlineMs: 1000 });
    expect(await ask()).toEqual({ pauseMs: sizes.pauseMs });
    run.stop();
    await expect(ask()).rejects.toMatchObject({ code: 'no-responders' });
  });

  it('taints a cordoned node', async () => {
    cluster.add(node('n1').ready().unschedulable());
    await start();
    expect(taints('n1')).toEqual(['node.kubernetes.io/unschedulable:NoSchedule']);
  });

  it('removes the taint of a killed nestor spread after five minutes', async () => {
    cluster.add(node('n1').ready().taint('nestor.dev/spreading', 'NoSchedule'), lease('n1'));
    await start();
    for (let beat = 10; beat < 22; beat++) {
      if (beat < 20) expect(taints('n1')).toEqual(['nestor.dev/spreading:NoSchedule']);
      const renewTime = `2026-01-01T00:${beat}:00.000000Z`;
      cluster.edit(resources.leases, 'kube-node-lease/n1', ({ spec }) => (spec!.renewTime = renewTime));
      await run.settled();
      await pass(30_000);
    }
    expect(taints('n1')).toEqual([]);
  });

  it('marks a node Unknown and its pods not ready after fifty seconds without a heartbeat', async () => {
    cluster.add(node('n1').ready(), node('n2').ready(), lease('n2'), pod('a').on('n1').ready());
    await start();
    await pass(49_000);
    cluster.edit(
      resources.leases,
      'kube-node-lease/n2',
      ({ spec }) => (spec!.renewTime = '2026-01-01T00:00:49.000000Z'),
    );
    expect(condition('n1', 'Ready')).toBe('True');
    await pass(1_000);
    expect(['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'].map((type) => condition('n1', type))).toEqual(
      Array(4).fill('Unknown'),
    );
    expect(taints('n1')).toContain('node.kubernetes.io/unreachable:NoExecute');
    expect(cluster.get(resources.pods, 'default/a')?.status?.conditions).toMatchObject([
      { type: 'Ready', status: 'False' },
    ]);
    expect(cluster.events.slice(2)).toEqual([
      'Normal NodeNotReady Node/n1: Node n1 status is now: NodeNotReady',
      'Warning NodeNotReady Pod/a: Node is not ready',
    ]);
  });

  it('marks the pods of a silent node that were not ready, but not those that have ended', async () => {
    cluster.add(node('n1').ready(), pod('crashing').on('n1'), pod('new').on('n1'), pod('done').on('n1'));
    const conditions = [{ type: 'Ready', status: 'False', reason: 'ContainersNotReady' }];
    cluster.edit(resources.pods, 'default/crashing', (one) => (one.status = { phase: 'Running', conditions }));
    cluster.edit(resources.pods, 'default/done', (one) => (one.status = { phase: 'Failed', conditions }));
    const listStale = () =>
      cluster.list(resources.pods).flatMap((one) => (hasStaleStatus(one) ? one.metadata?.name : []));
    await start();
    expect(listStale()).toEqual([]);
    await pass(50_000);
    expect(listStale()).toEqual(['crashing', 'new']);
    expect(cluster.get(resources.pods, 'default/done')?.status?.conditions).toEqual(conditions);
  });

  it('marks a node Unknown when its short Lease has run out, if the Lease asks for that', async () => {
    cluster.add(node('n1').ready(), node('n2').ready(), lease('n1'), lease('n2'));
    await start();
    for (const [name, annotations] of Object.entries<Record<string, string>>({
      n1: { 'nestor.dev/strict-lease': 'true' },
      n2: {},
    })) {
      const renewed = { leaseDurationSeconds: 10, renewTime: '2026-01-01T00:00:01.000000Z' };
      cluster.edit(resources.leases, `kube-node-lease/${name}`, (object) => {
        object.spec = renewed;
        object.metadata!.annotations = annotations;
      });
    }
    await run.settled();
    await pass(9_000);
    expect(condition('n1', 'Ready')).toBe('True');
    await pass(1_000);
    expect(condition('n1', 'Ready')).toBe('Unknown');
    await pass(39_000);
    expect(condition('n2', 'Ready')).toBe('True');
  });

  it('evicts pods from one failed node after the other, and from none while no node is ready', async () => {
    const evicting = () => ['n1', 'n2', 'n3'].filter((name) => taints(name).join().includes('NoExecute'));
    cluster.add(node('n1').ready(), node('n2').ready(), node('n3').ready());
    await start();
    for (const name of ['n1', 'n2']) cluster.edit(resources.nodes, name, notReady);
    await run.settled();
    expect(evicting()).toEqual(['n1']);
    await pass(10_000);
    expect(evicting()).toEqual(['n1', 'n2']);
    cluster.edit(resources.nodes, 'n3', notReady);
    await run.settled();
    expect(evicting()).toEqual([]);
    cluster.edit(resources.nodes, 'n3', ({ status }) => (status!.conditions = [{ type: 'Ready', status: 'True' }]));
    await run.settled();
    expect(evicting()).not.toEqual([]);
  });

  it('measures the health of zones, and counts the nodes whose pods are evicted', async () => {
    const zone = { 'topology.kubernetes.io/region': 'eu', 'topology.kubernetes.io/zone': 'a' };
    const failed = node('n3').condition('Ready', 'False');
    cluster.add(node('n1').ready(), node('n2').ready().labels(zone), failed.labels(zone));
    await start();
    const text = await metrics.metrics();
    for (const sample of [
      'zone_size{zone=""} 1',
      'zone_health{zone=""} 100',
      'zone_size{zone="eu:\0:a"} 2',
      'zone_health{zone="eu:\0:a"} 50',
      'unhealthy_nodes_in_zone{zone="eu:\0:a"} 1',
      'evictions_total{zone="eu:\0:a"} 1',
    ]) {
      expect(text).toContain(`node_collector_${sample}\n`);
    }
    run.stop();
    expect(await metrics.metrics()).not.toContain('zone_size{');
  });

  it('accepts a renewed lease as a heartbeat, regardless of its timestamp', async () => {
    cluster.add(node('n1').ready(), lease('n1'));
    await start();
    await pass(40_000);
    cluster.edit(
      resources.leases,
      'kube-node-lease/n1',
      (object) => (object.spec!.renewTime = '1999-01-01T00:00:00.000000Z'),
    );
    await pass(40_000);
    expect(condition('n1', 'Ready')).toBe('True');
    await pass(10_000);
    expect(condition('n1', 'Ready')).toBe('Unknown');
  });

  it('ignores time in which this process was suspended', async () => {
    cluster.add(node('n1').ready());
    await start();
    await pass(20_000);
    // As after SIGCONT: time has passed without any timer firing.
    const monotonic = cluster.clock.monotonic.bind(cluster.clock);
    jest.spyOn(cluster.clock, 'monotonic').mockImplementation(() => monotonic() + 3_600_000);
    run.queue.add('n1');
    await run.settled();
    expect(condition('n1', 'Ready')).toBe('True');
    await pass(20_000);
    expect(condition('n1', 'Ready')).toBe('True');
    await pass(15_000);
    expect(condition('n1', 'Ready')).toBe('Unknown');
  });
});
