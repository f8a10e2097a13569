import { resources } from '#api';
import { type Registry } from '#telemetry';
import { FakeCluster, node, pod, type ReconcilerRun, startReconciler } from '#testing';
import { PodGcReconciler } from './pod-gc.reconciler';

describe('pod garbage collection', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;
  let metrics: Registry;

  const start = async (terminatedPodThreshold?: number): Promise<void> => {
    const config = { clientAs: () => cluster.client, recorderAs: cluster.recorder, rootCa: '', terminatedPodThreshold };
    const dependencies = cluster.dependencies();
    ({ metrics } = dependencies);
    run = startReconciler(cluster, PodGcReconciler, { ...dependencies, config });
    await run.settled();
  };
  const pods = (): string[] =>
    cluster.informers
      .informer(resources.pods)
      .lister.list()
      .map(({ metadata }) => metadata.name)
      .sort();

  beforeEach(() => (cluster = new FakeCluster()));
  afterEach(() => run.stop());

  it('marks pods as failed and deletes them when their node has been missing for forty seconds', async () => {
    cluster.add(node('n1'), pod('a').on('n1').phase('Running'), pod('b').on('n2').phase('Running'));
    await start();
    expect(cluster.takeWrites()).toEqual([]);
    await cluster.clock.advance(40_000);
    await run.settled();
    const [status, removal] = cluster.takeWriteDetails();
    expect(status).toMatchObject({
      key: 'default/b',
      body: {
        status: {
          phase: 'Failed',
          conditions: [{ type: 'DisruptionTarget', message: 'PodGC: node no longer exists' }],
        },
      },
    });
    expect(removal).toMatchObject({ verb: 'delete', key: 'default/b' });
    expect(pods()).toEqual(['a']);
    const name = 'pod_gc_collector_force_delete_pods_total';
    expect(await metrics.metrics()).toContain(`${name}{namespace="default",reason="orphaned"} 1`);
  });

  it('keeps them if the node appears in time', async () => {
    cluster.add(pod('b').on('n2').phase('Running'));
    await start();
    cluster.add(node('n2'));
    await cluster.clock.advance(60_000);
    await run.settled();
    expect(cluster.takeWrites()).toEqual([]);
  });

  it('deletes a terminating pod without a node, which is no disruption', async () => {
    cluster.add(pod('a').with((object) => (object.metadata!.deletionTimestamp = '2026-01-01T00:00:00Z')));
    await start();
    // The API server may be about to remove it.
    expect(cluster.takeWriteDetails()).toEqual([]);
    await cluster.clock.advance(5_000);
    await run.settled();
    expect(cluster.takeWriteDetails()[0]?.body).toEqual({
      metadata: { uid: expect.any(String) },
      status: { phase: 'Failed' },
    });
    expect(pods()).toEqual([]);
  });

  it('deletes terminating pods on a node that is out of service', async () => {
    cluster.add(node('n1').taint('node.kubernetes.io/out-of-service', 'NoExecute'));
    cluster.add(
      pod('a').on('n1'),
      pod('b')
        .on('n1')
        .with((object) => (object.metadata!.deletionTimestamp = '2026-01-01T00:00:00Z')),
    );
    await start();
    expect(pods()).toEqual(['a']);
  });

  it('lets pods end gracefully while an out-of-service node is still ready', async () => {
    cluster.add(
      node('n1').ready().taint('node.kubernetes.io/out-of-service', 'NoExecute'),
      pod('a').on('n1').terminating(),
    );
    await start();
    expect(cluster.takeWrites()).toEqual([]);
    cluster.edit(resources.nodes, 'n1', ({ status }) => (status!.conditions = [{ type: 'Ready', status: 'Unknown' }]));
    await run.settled();
    expect(pods()).toEqual([]);
  });

  it('deletes the oldest finished pods beyond the threshold', async () => {
    cluster.add(node('n1'));
    for (const [name, day] of [
      ['a', 3],
      ['b', 1],
      ['c', 2],
    ] as const) {
      cluster.add(
        pod(name)
          .on('n1')
          .phase('Succeeded')
          .with((object) => (object.metadata!.creationTimestamp = `2026-01-0${day}T00:00:00Z`)),
      );
    }
    await start(2);
    await cluster.clock.advance(1000);
    await run.settled();
    expect(pods()).toEqual(['a', 'c']);
  });
});
