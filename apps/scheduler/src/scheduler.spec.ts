import { type PersistentVolume, type PersistentVolumeClaim, resources, type StorageClass } from '#api';
import { type ObjectClient } from '#client';
import { compareText } from '#machinery';
import { apiError, FakeCluster, node, pod, settle } from '#testing';
import { createScheduler } from '../index';
import { type RunningComponent } from '#telemetry';

describe('the scheduler', () => {
  let cluster: FakeCluster;
  let scheduler: RunningComponent | undefined;

  const start = async (client = cluster.client): Promise<void> => {
    scheduler = await createScheduler({}, { ...cluster.dependencies(), client, random: () => 0.99 });
    await quiet();
  };
  /** Waits until there are no more writes, because scheduling runs in several turns of the event loop. */
  const quiet = async (): Promise<void> => {
    for (let i = 0; i < 20; i++) await settle();
  };

  beforeEach(() => (cluster = new FakeCluster()));
  afterEach(async () => {
    await scheduler?.stop();
    expect(cluster.clock.pending).toBe(0);
  });

  it('binds a pod and records an event', async () => {
    cluster.add(node('n1').ready(), pod('a'));
    await start();
    expect(cluster.takeWrites()).toEqual(['create pods/binding default/a']);
    expect(cluster.events).toEqual(['Normal Scheduled Pod/a: Successfully assigned default/a to n1']);
  });

  it('includes assumed pods: two pods that do not fit on one node go to different nodes', async () => {
    const small = { cpu: '1', memory: '1Gi', pods: '10' };
    cluster.add(node('n1').capacity(small), node('n2').capacity(small));
    cluster.add(pod('a').requests({ cpu: '1' }), pod('b').requests({ cpu: '1' }), pod('c').requests({ cpu: '1' }));
    await start();
    const targets = cluster.events
      .filter((event) => event.startsWith('Normal'))
      .map((event) => event.split(' ').at(-1));
    expect(targets.sort(compareText)).toEqual(['n1', 'n2']);
    expect(cluster.get(resources.pods, 'default/c')?.status?.conditions).toMatchObject([
      {
        type: 'PodScheduled',
        status: 'False',
        reason: 'Unschedulable',
        message:
          '0/2 nodes are available: 2 Insufficient cpu. no new claims to deallocate, preemption: 0/2 nodes are available: 2 No preemption victims found for incoming pod.',
      },
    ]);
  });

  it('schedules a pending pod when a node appears', async () => {
    cluster.add(pod('a'));
    await start();
    expect(cluster.events).toEqual(['Warning FailedScheduling Pod/a: no nodes available to schedule pods']);
    cluster.takeWrites();
    cluster.add(node('n1'));
    await cluster.clock.advance(1_000);
    await quiet();
    expect(cluster.takeWrites()).toEqual(['create pods/binding default/a']);
  });

  it('schedules a pending pod when an in-place resize of another has released resources', async () => {
    const resizing = (actual: string) =>
      pod('b')
        .uid('b')
        .on('n1')
        .requests({ cpu: '1' })
        .restarts(0)
        .with((object) => {
          const [status] = object.status!.containerStatuses!;
          Object.assign(status!, { allocatedResources: { cpu: '1' }, resources: { requests: { cpu: actual } } });
        });
    cluster.add(node('n1').capacity({ cpu: '4', memory: '1Gi', pods: '10' }), resizing('2'));
    cluster.add(pod('a').requests({ cpu: '3' }));
    await start();
    expect(cluster.takeWrites()).not.toContain('create pods/binding default/a');
    cluster.add(resizing('1'));
    await cluster.clock.advance(1_000);
    await quiet();
    expect(cluster.takeWrites()).toContain('create pods/binding default/a');
  });

  it('schedules a pod only after its claims are bound', async () => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const claim = (change: Partial<PersistentVolumeClaim>): PersistentVolumeClaim => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'default', name: 'data', uid: 'claim' },
      spec: {},
      ...change,
    });
    const said = (): (string | undefined)[] =>
      (cluster.get(resources.pods, 'default/a')?.status?.conditions ?? []).map(({ message }) => message);
    const later = async (): Promise<void> => {
      await cluster.clock.advance(10_000);
      await quiet();
    };
    cluster.add(
      node('n1'),
      pod('a').with((object) => (object.spec!.volumes = volumes)),
    );
    await start();
    expect(said()).toEqual(['0/1 nodes are available: persistentvolumeclaim "data" not found. not found']);

    cluster.add(claim({}));
    await later();
    expect(said()).toEqual(['0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found']);

    cluster.takeWrites();
    const annotations = { 'pv.kubernetes.io/bind-completed': 'yes' };
    cluster.add(
      { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'pv' } },
      claim({
        metadata: { namespace: 'default', name: 'data', uid: 'claim', annotations },
        spec: { volumeName: 'pv' },
      }),
    );
    await later();
    expect(cluster.takeWrites()).toEqual(['create pods/binding default/a']);
  });

  describe('with a claim that waits for its first consumer', () => {
    const key = 'default/data';
    const claims = resources.persistentVolumeClaims;
    const selectedNode = 'volume.kubernetes.io/selected-node';
    /** Updates are only visible after several pods have been scheduled, as with a real API. */
    const slowClient = (): ObjectClient => ({
      ...cluster.client,
      update: async (...update) => {
        await settle();
        return cluster.client.update(...update);
      },
    });
    const bind = (volumeSpec = {}) => {
      cluster.add({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'pv' }, spec: volumeSpec } as never);
      cluster.edit(claims, key, ({ metadata, spec }) => {
        metadata!.annotations = { ...metadata!.annotations, 'pv.kubernetes.io/bind-completed': 'yes' };
        spec!.volumeName = 'pv';
      });
    };

    beforeEach(() => {
      const storageClass: StorageClass = {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: { name: 'late' },
        provisioner: 'example.com/disks',
        volumeBindingMode: 'WaitForFirstConsumer',
      };
      const claim: PersistentVolumeClaim = {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { namespace: 'default', name: 'data' },
        spec: { storageClassName: 'late' },
      };
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
      const user = pod('a').with((object) => (object.spec!.volumes = volumes));
      cluster.add(node('n1'), storageClass, claim, user);
    });

    it('selects a node for the claim, and binds the pod when the claim is bound', async () => {
      await start();
      expect(cluster.takeWrites()).toEqual(['patch pods/status default/a', `update persistentvolumeclaims ${key}`]);
      expect(cluster.get(claims, key)?.metadata?.annotations).toEqual({ [selectedNode]: 'n1' });
      expect(cluster.get(resources.pods, 'default/a')?.status?.nominatedNodeName).toBe('n1');
      bind();
      await quiet();
      expect(cluster.takeWrites()).toEqual(['create pods/binding default/a']);
    });

    it('does not bind the pod if the volume was provisioned for another node', async () => {
      await start();
      bind({
        nodeAffinity: {
          required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'other', operator: 'Exists' }] }] },
        },
      });
      await quiet();
      expect(cluster.takeWrites()).not.toContain('create pods/binding default/a');
      expect(cluster.events[0]).toContain(`pv "pv" node affinity doesn't match node "n1"`);
    });

    it('selects the node again if the claim has changed meanwhile', async () => {
      cluster.failNext('update', claims, apiError(409, 'Conflict'));
      await start();
      expect(cluster.get(claims, key)?.metadata?.annotations).toEqual({ [selectedNode]: 'n1' });
    });

    it('chooses a node again if there can be no volume on the first one', async () => {
      await start();
      cluster.edit(claims, key, ({ metadata }) => delete metadata!.annotations![selectedNode]);
      await quiet();
      expect(cluster.events).toEqual([
        'Warning FailedScheduling Pod/a: running PreBind plugin "VolumeBinding": binding volumes: selectedNode annotation reset for PVC "data"',
      ]);
      expect(cluster.get(resources.pods, 'default/a')?.status?.nominatedNodeName).toBeUndefined();
      await cluster.clock.advance(1_000);
      await quiet();
      expect(cluster.get(claims, key)?.metadata?.annotations).toEqual({ [selectedNode]: 'n1' });
    });

    it('runs pods that share the claim on one node', async () => {
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
      const user = (name: string) => pod(name).with((object) => (object.spec!.volumes = volumes));
      cluster.add(node('n2'), user('b'), user('c'));
      await start(slowClient());
      const chosen = cluster.get(claims, key)?.metadata?.annotations?.[selectedNode];
      bind();
      await quiet();
      expect(cluster.events.sort()).toEqual(
        ['a', 'b', 'c'].map(
          (name) => `Normal Scheduled Pod/${name}: Successfully assigned default/${name} to ${chosen}`,
        ),
      );
    });

    it('reserves a volume of its own for each of several claims', async () => {
      const names = ['a', 'b', 'c'];
      const storageClassName = 'late';
      for (const name of names) {
        const volume: PersistentVolume = {
          apiVersion: 'v1',
          kind: 'PersistentVolume',
          metadata: { name: `pv-${name}` },
          spec: { storageClassName, capacity: { storage: '1Gi' } },
          status: { phase: 'Available' },
        };
        const claim: PersistentVolumeClaim = {
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          metadata: { namespace: 'default', name, uid: name },
          spec: { storageClassName },
        };
        const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
        cluster.add(
          volume,
          claim,
          pod(name).with((object) => (object.spec!.volumes = volumes)),
        );
      }
      await start(slowClient());
      expect(cluster.events).toEqual([]);
      const owners = cluster.list(resources.persistentVolumes).map(({ spec }) => spec?.claimRef?.name);
      expect(owners.sort(compareText)).toEqual(names);
    });

    it('releases the resources of a pod that is deleted while it waits', async () => {
      cluster.add(node('n1').capacity({ cpu: '1', memory: '1Gi', pods: '1' }));
      await start();
      cluster.remove(resources.pods, 'default/a');
      cluster.add(pod('b'));
      await quiet();
      expect(cluster.events).toEqual(['Normal Scheduled Pod/b: Successfully assigned default/b to n1']);
    });
  });

  it('ignores pods of other schedulers and terminating pods', async () => {
    cluster.add(
      node('n1'),
      pod('a').with((object) => (object.spec!.schedulerName = 'other')),
    );
    cluster.add(pod('b').with((object) => (object.metadata!.deletionTimestamp = '2026-01-01T00:00:00Z')));
    await start();
    expect(cluster.takeWrites()).toEqual([]);
  });

  it('removes the assumed pod after a failed binding, and retries', async () => {
    cluster.add(node('n1').capacity({ cpu: '1', memory: '1Gi', pods: '1' }), pod('a'));
    cluster.failNext('create', resources.pods, apiError(500, 'InternalError', 'the store is down'));
    await start();
    const message = 'running Bind plugin "DefaultBinder": the store is down';
    expect(cluster.get(resources.pods, 'default/a')?.status?.conditions).toMatchObject([
      { type: 'PodScheduled', status: 'False', reason: 'SchedulerError', message },
    ]);
    await cluster.clock.advance(1_000);
    await quiet();
    expect(cluster.events).toEqual([
      `Warning FailedScheduling Pod/a: ${message}`,
      'Normal Scheduled Pod/a: Successfully assigned default/a to n1',
    ]);
  });

  it('does not try to schedule a pod with scheduling gates', async () => {
    const gated = pod('a').with((object) => (object.spec!.schedulingGates = [{ name: 'example.com/quota' }]));
    cluster.add(node('n1'), gated);
    await start();
    expect(cluster.events).toEqual([]);
    cluster.edit(resources.pods, 'default/a', (object) => {
      object.spec!.schedulingGates = [];
      object.metadata!.generation = 2;
    });
    await quiet();
    expect(cluster.takeWrites()).toEqual(['create pods/binding default/a']);
  });

  it('retries a pod only when an event can help it', async () => {
    cluster.add(node('n1'), pod('a').requests({ cpu: '8' }));
    await start();
    const attempts = (): number => cluster.events.filter((event) => event.includes('FailedScheduling')).length;
    expect(attempts()).toBe(1);
    cluster.add(node('n1').labels({ disk: 'ssd' }), node('n2').capacity({ cpu: '7', memory: '1Gi', pods: '9' }));
    cluster.add(pod('b').on('n1'));
    await cluster.clock.advance(10_000);
    await quiet();
    expect(attempts()).toBe(1);
    cluster.add(node('n2').capacity({ cpu: '8', memory: '1Gi', pods: '9' }));
    await quiet();
    expect(cluster.takeWrites()).toContain('create pods/binding default/a');
  });

  describe('preemption', () => {
    const ranked = (name: string, priority: number): ReturnType<typeof pod> =>
      pod(name)
        .uid(name)
        .requests({ cpu: '3' })
        .with((object) => (object.spec!.priority = priority));

    beforeEach(() => {
      cluster.hasGracefulPods = true;
      cluster.add(node('n1'), ranked('low', 1).on('n1'));
    });

    it('evicts a pod, reserves its place and schedules the new one there', async () => {
      cluster.add(ranked('high', 9));
      await start();
      expect(cluster.takeWrites().sort()).toEqual([
        'delete pods default/low',
        'patch pods/status default/high',
        'patch pods/status default/low',
      ]);
      expect(cluster.events.sort()).toEqual([
        'Normal Preempted Pod/low: Preempted by pod high on node n1',
        'Warning FailedScheduling Pod/high: 0/1 nodes are available: 1 Insufficient cpu.',
      ]);
      expect(cluster.get(resources.pods, 'default/high')?.status?.nominatedNodeName).toBe('n1');
      expect(cluster.get(resources.pods, 'default/low')?.status?.conditions).toMatchObject([
        {
          type: 'DisruptionTarget',
          status: 'True',
          reason: 'PreemptionByScheduler',
          message: 'default-scheduler: preempting to accommodate a higher priority pod',
        },
      ]);

      // As a ReplicaSet replaces the evicted pod.
      cluster.add(ranked('replacement', 1));
      await quiet();
      cluster.takeWrites();
      cluster.finish();
      await quiet();
      expect(cluster.takeWrites()).toContain('create pods/binding default/high');
      expect(cluster.get(resources.pods, 'default/replacement')?.spec?.nodeName).toBeUndefined();
    });

    it('retries the pod if a victim cannot be evicted', async () => {
      cluster.add(ranked('high', 9));
      cluster.failNext('delete', resources.pods, apiError(500, 'InternalError'));
      await start();
      await cluster.clock.advance(1_000);
      await quiet();
      expect(cluster.takeWrites()).toContain('delete pods default/low');
    });

    it('releases the place when the nominated pod is deleted', async () => {
      cluster.add(ranked('high', 9), ranked('next', 1));
      await start();
      cluster.finish();
      cluster.remove(resources.pods, 'default/high');
      await quiet();
      expect(cluster.get(resources.pods, 'default/next')?.spec?.nodeName).toBe('n1');
    });

    it('clears the nomination of weaker pods on the node', async () => {
      cluster.add(ranked('middle', 5));
      await start();
      cluster.add(ranked('high', 9));
      await quiet();
      expect(cluster.get(resources.pods, 'default/middle')?.status?.nominatedNodeName).toBeUndefined();
      expect(cluster.get(resources.pods, 'default/high')?.status?.nominatedNodeName).toBe('n1');
    });
  });
});
