import { type DaemonSet, type Pod, resources } from '#api';
import { FakeCluster, ObjectBuilder, apiError, node, pod, startReconciler } from '#testing';
import { targetNode } from './daemon-pod';
import { DaemonSetReconciler } from './daemonset.reconciler';

const generation = 'deprecated.daemonset.template.generation';
const template = { metadata: { labels: { app: 'agent' } }, spec: { containers: [{ name: 'main', image: 'a' }] } };

const agent = (): ObjectBuilder<DaemonSet> =>
  new ObjectBuilder<DaemonSet>({
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: {
      name: 'agent',
      namespace: 'default',
      uid: 'u-agent',
      generation: 1,
      annotations: { [generation]: '1' },
    },
    spec: {
      selector: { matchLabels: { app: 'agent' } },
      template: structuredClone(template),
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } },
      revisionHistoryLimit: 10,
    },
  });

function setUp(...objects: Parameters<FakeCluster['add']>) {
  const cluster = new FakeCluster().add(...objects);
  const dependencies = cluster.dependencies();
  const run = startReconciler(cluster, DaemonSetReconciler, dependencies);
  const pods = () => cluster.list(resources.pods);
  return {
    cluster,
    run,
    metrics: () => dependencies.metrics.metrics(),
    status: () => cluster.get(resources.daemonSets, 'default/agent')?.status,
    podWrites: () => cluster.takeWrites().filter((write) => / pods /.test(write)),
    /** `n1:a`: nodes and images of the pods. */
    running: () =>
      pods()
        .map((one) => `${targetNode(one)}:${one.spec?.containers[0]?.image}`)
        .sort(),
    /** Schedules and starts all pending pods. */
    startPods: () => {
      for (const pending of pods().filter(({ status }) => status?.phase === 'Pending')) {
        cluster.edit(resources.pods, `default/${pending.metadata?.name}`, (object: Pod) => {
          object.spec!.nodeName = targetNode(pending);
          object.status = pod('x').ready('2026-01-01T00:00:00Z').build().status;
        });
      }
    },
    setImage: (image: string) =>
      cluster.edit(resources.daemonSets, 'default/agent', ({ metadata, spec }: DaemonSet) => {
        spec!.template.spec!.containers[0]!.image = image;
        metadata!.generation = (metadata?.generation ?? 0) + 1;
        metadata!.annotations = { [generation]: String(metadata?.generation) };
      }),
  };
}

it('creates a pod for each eligible node, and counts them', async () => {
  const nodes = [node('n1'), node('n2'), node('n3').taint('gpu', 'NoSchedule')];
  const { cluster, run, status, running, startPods } = setUp(agent(), ...nodes);
  await run.settled();
  expect(running()).toEqual(['n1:a', 'n2:a']);
  const [revision] = cluster.list(resources.controllerRevisions);
  const hash = revision?.metadata?.labels?.['controller-revision-hash'];
  expect(cluster.list(resources.pods)[0]).toMatchObject({
    metadata: {
      generateName: 'agent-',
      labels: { app: 'agent', 'controller-revision-hash': hash, 'pod-template-generation': '1' },
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'agent', uid: 'u-agent', controller: true }],
    },
    spec: {
      affinity: {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n1'] }] }],
          },
        },
      },
      tolerations: expect.arrayContaining([
        { key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' },
      ]),
    },
  });
  expect(cluster.events[0]).toMatch(/^Normal SuccessfulCreate DaemonSet\/agent: Created pod: agent-/);
  startPods();
  await run.settled();
  expect(status()).toEqual({
    desiredNumberScheduled: 2,
    currentNumberScheduled: 2,
    numberMisscheduled: 0,
    numberReady: 2,
    updatedNumberScheduled: 2,
    numberAvailable: 2,
    numberUnavailable: 0,
    observedGeneration: 1,
  });
});

it('follows nodes that join, are relabelled, tainted or removed', async () => {
  const onSsd = agent().with(({ spec }) => (spec!.template.spec!.nodeSelector = { disk: 'ssd' }));
  const { cluster, run, running, startPods, status } = setUp(onSsd, node('n1'));
  await run.settled();
  expect(running()).toEqual([]);
  cluster.add(node('n2').labels({ disk: 'ssd' }));
  cluster.edit(resources.nodes, 'n1', ({ metadata }) => (metadata!.labels = { disk: 'ssd' }));
  await run.settled();
  startPods();
  expect(running()).toEqual(['n1:a', 'n2:a']);
  cluster.edit(resources.nodes, 'n1', ({ metadata }) => (metadata!.labels = { disk: 'hdd' }));
  await run.settled();
  expect(running()).toEqual(['n2:a']);
  cluster.edit(resources.nodes, 'n2', ({ spec }) => (spec!.taints = [{ key: 'gpu', effect: 'NoSchedule' }]));
  await run.settled();
  expect(running()).toEqual(['n2:a']);
  expect(status()).toMatchObject({ desiredNumberScheduled: 0, numberMisscheduled: 1 });
  cluster.edit(resources.nodes, 'n2', ({ spec }) => (spec!.taints = [{ key: 'gpu', effect: 'NoExecute' }]));
  await run.settled();
  expect(running()).toEqual([]);
  cluster.edit(resources.nodes, 'n2', ({ spec }) => delete spec!.taints);
  await run.settled();
  expect(running()).toEqual(['n2:a']);
  // The pod has not been scheduled yet, so the pod garbage collector would keep it.
  cluster.remove(resources.nodes, 'n2');
  await run.settled();
  expect(running()).toEqual([]);
});

it('replaces a deleted pod after it has terminated', async () => {
  const { cluster, run, startPods, podWrites } = setUp(agent(), node('n1'));
  await run.settled();
  startPods();
  await run.settled();
  podWrites();
  cluster.hasGracefulPods = true;
  const [running] = cluster.list(resources.pods);
  await cluster.client.delete(resources.pods, { namespace: 'default', name: running?.metadata?.name ?? '' });
  await run.settled();
  expect(podWrites()).toHaveLength(1);
  cluster.finish();
  await run.settled();
  expect(podWrites()).toEqual([expect.stringMatching('create')]);
});

it('replaces failed pods with back-off', async () => {
  const { cluster, run, podWrites } = setUp(agent(), node('n1'));
  await run.settled();
  const fail = () => {
    podWrites();
    const [{ metadata } = {}] = cluster.list(resources.pods);
    cluster.edit(resources.pods, `default/${metadata?.name}`, (object: Pod) => (object.status = { phase: 'Failed' }));
    return run.settled();
  };
  const replaced = [expect.stringMatching('delete'), expect.stringMatching('create')];
  await fail();
  expect(podWrites()).toEqual(replaced);
  expect(cluster.events.join()).toMatch(
    /Warning FailedDaemonPod DaemonSet\/agent: Found failed daemon pod default\/agent-\d+ on node n1, will try to kill it/,
  );
  for (const delay of [1000, 2000, 4000]) {
    await fail();
    await cluster.clock.advance(delay - 1);
    await run.settled();
    expect(podWrites()).toEqual([]);
    await cluster.clock.advance(1);
    await run.settled();
    expect(podWrites()).toEqual(replaced);
  }
  run.stop();
});

it('updates one node after the other, and rolls back without restarting other pods', async () => {
  const { cluster, run, running, startPods, setImage, status } = setUp(agent(), node('n1'), node('n2'));
  await run.settled();
  startPods();
  await run.settled();
  setImage('b');
  await run.settled();
  expect(running()).toEqual(['n1:b', 'n2:a']);
  expect(status()).toMatchObject({ updatedNumberScheduled: 1, numberAvailable: 1, observedGeneration: 2 });
  const kept = cluster.list(resources.pods).find((one) => targetNode(one) === 'n2')?.metadata?.uid;
  setImage('a');
  await run.settled();
  startPods();
  await run.settled();
  expect(running()).toEqual(['n1:a', 'n2:a']);
  expect(cluster.list(resources.pods).map(({ metadata }) => metadata?.uid)).toContain(kept);
  expect(
    cluster
      .list(resources.controllerRevisions)
      .map(({ revision }) => revision)
      .sort((a, b) => a - b),
  ).toEqual([2, 3]);
  setImage('c');
  for (let round = 0; round < 2; round++) {
    await run.settled();
    startPods();
  }
  expect(running()).toEqual(['n1:c', 'n2:c']);
});

it('leaves outdated pods alone with OnDelete', async () => {
  const set = agent().with(({ spec }) => (spec!.updateStrategy = { type: 'OnDelete' }));
  const { cluster, run, running, startPods, setImage } = setUp(set, node('n1'), node('n2'));
  await run.settled();
  startPods();
  setImage('b');
  await run.settled();
  expect(running()).toEqual(['n1:a', 'n2:a']);
  cluster.remove(resources.pods, `default/${cluster.list(resources.pods)[0]?.metadata?.name}`);
  await run.settled();
  expect(running()).toEqual(['n1:b', 'n2:a']);
});

it('starts the new pod first with maxSurge, and waits for minReadySeconds', async () => {
  const set = agent().with(({ spec }) => {
    spec!.updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
    spec!.minReadySeconds = 10;
  });
  const { cluster, run, running, startPods, setImage, status } = setUp(set, node('n1'));
  await run.settled();
  startPods();
  await run.settled();
  expect(status()).toMatchObject({ numberReady: 1, numberUnavailable: 1 });
  await cluster.clock.advance(10_000);
  await run.settled();
  expect(status()).toMatchObject({ numberReady: 1, numberAvailable: 1 });
  setImage('b');
  await run.settled();
  expect(running()).toEqual(['n1:a', 'n1:b']);
  startPods();
  await run.settled();
  expect(running()).toEqual(['n1:b']);
  run.stop();
  expect(cluster.clock.pending).toBe(0);
});

it('deletes revisions beyond revisionHistoryLimit', async () => {
  const set = agent().with(({ spec }) => (spec!.revisionHistoryLimit = 1));
  const { cluster, run, startPods, setImage } = setUp(set, node('n1'));
  for (const image of ['b', 'c', 'd']) {
    await run.settled();
    startPods();
    setImage(image);
  }
  await run.settled();
  startPods();
  await run.settled();
  const revisions = cluster.list(resources.controllerRevisions).map(({ revision }) => revision);
  expect(revisions.sort((a, b) => a - b)).toEqual([3, 4]);
});

it('merges copies of its revision at its next change', async () => {
  const { cluster, run, startPods, setImage } = setUp(agent(), node('n1'));
  await run.settled();
  startPods();
  await run.settled();
  const [original] = cluster.list(resources.controllerRevisions);
  const metadata = {
    ...original?.metadata,
    name: 'copy',
    labels: { app: 'agent', 'controller-revision-hash': 'copy' },
  };
  cluster.add({ ...original, metadata, revision: 2 } as never);
  await run.settled();
  expect(cluster.list(resources.controllerRevisions)).toHaveLength(2);

  setImage('a');
  await run.settled();
  expect(cluster.list(resources.controllerRevisions).map((left) => left.metadata?.name)).toEqual(['copy']);
  expect(cluster.list(resources.pods).map((left) => left.metadata?.labels?.['controller-revision-hash'])).toEqual([
    'copy',
  ]);
});

it('does not repeat writes while its cache is out of date', async () => {
  const { cluster, run, metrics, podWrites } = setUp(agent(), node('n1'), node('n2'));
  cluster.hold();
  await run.settled();
  run.queue.add('default/agent');
  await run.settled();
  expect(podWrites()).toHaveLength(2);
  expect(await metrics()).toMatch(/daemonset_controller_stale_sync_skips_total{group="",resource="pods"} [1-9]/);
  cluster.release();
  await run.settled();
  expect(podWrites()).toEqual([]);
  run.stop();
});

it('adopts matching orphans, and releases pods that no longer match', async () => {
  const orphan = pod('orphan').labels({ app: 'agent', 'pod-template-generation': '1' }).on('n1').ready();
  const { cluster, run, podWrites } = setUp(agent(), node('n1'), orphan);
  await run.settled();
  expect(podWrites()).toEqual(['patch pods default/orphan']);
  cluster.edit(resources.pods, 'default/orphan', ({ metadata }) => (metadata!.labels = { app: 'other' }));
  await run.settled();
  expect(podWrites()).toEqual(['patch pods default/orphan', expect.stringMatching('create')]);
  expect(cluster.get(resources.pods, 'default/orphan')?.metadata?.ownerReferences ?? []).toEqual([]);
});

it('reports why it cannot create pods, and tries again', async () => {
  const { cluster, run, running, status } = setUp(agent(), node('n1'));
  cluster.failNext('create', resources.pods, apiError(403, 'Forbidden', 'exceeded quota: q'));
  await expect(run.settled()).rejects.toThrow('exceeded quota: q');
  expect(cluster.events).toEqual(['Warning FailedCreate DaemonSet/agent: Error creating: exceeded quota: q']);
  expect(status()).toMatchObject({ desiredNumberScheduled: 1, currentNumberScheduled: 0 });
  run.queue.add('default/agent');
  await run.settled();
  expect(running()).toEqual(['n1:a']);
});

it('leaves the pods of a set that is being deleted to the garbage collector', async () => {
  const { cluster, run } = setUp(agent().finalizers('foregroundDeletion').terminating(), node('n1'));
  await run.settled();
  expect(cluster.takeWrites()).toEqual([]);
});
