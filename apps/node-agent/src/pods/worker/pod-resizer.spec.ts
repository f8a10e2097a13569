import { type ContainerResizePolicy, type Pod, resources, type ResourceRequirements } from '#api';
import { AgentHarness } from '../../testing/agent-harness';

describe('resizing a pod in place', () => {
  let harness: AgentHarness;
  beforeEach(async () => {
    harness = await new AgentHarness().start({ capacity: { cpu: '4', memory: '1Gi' } });
  });
  afterEach(() => harness.stop());

  const add = async (name: string, amounts: Record<string, ResourceRequirements>, change?: (pod: Pod) => void) => {
    harness.cluster.add(
      harness.pod(name, (pod) => {
        pod.spec!.containers = Object.entries(amounts).map(([container, own]) => ({
          name: container,
          image: 'image',
          imagePullPolicy: 'IfNotPresent',
          resources: own,
        }));
        change?.(pod);
      }),
    );
    await harness.run(200);
    harness.runtime.takeCalls();
    harness.cluster.events.splice(0);
  };
  const resize = async (name: string, amounts: Record<string, ResourceRequirements>): Promise<void> => {
    harness.cluster.edit(resources.pods, `default/${name}`, (pod) => {
      pod.metadata!.generation! += 1;
      for (const container of pod.spec!.containers)
        container.resources = amounts[container.name] ?? container.resources;
    });
    await harness.run(200);
  };
  const container = (pod: string, name: string) =>
    harness.status(pod).containerStatuses?.find((status) => status.name === name);
  const conditions = (pod: string) =>
    harness.status(pod).conditions?.filter(({ type }) => type.startsWith('PodResize')) ?? [];

  it('gives several containers new limits, decreases first', async () => {
    await add('web', {
      a: { requests: { cpu: '100m', memory: '100Mi' }, limits: { memory: '100Mi' } },
      b: { requests: { cpu: '100m', memory: '200Mi' }, limits: { memory: '200Mi' } },
    });
    const wanted = {
      a: { requests: { cpu: '200m', memory: '150Mi' }, limits: { cpu: '500m', memory: '150Mi' } },
      b: { requests: { cpu: '50m', memory: '150Mi' }, limits: { memory: '150Mi' } },
    };
    await resize('web', wanted);
    expect(harness.runtime.takeCalls()).toEqual([
      `update b memory=${150 * 2 ** 20} quota=undefined shares=51`,
      `update a memory=${150 * 2 ** 20} quota=50000 shares=204`,
    ]);
    for (const name of ['a', 'b'] as const) {
      expect(container('web', name)).toMatchObject({
        resources: wanted[name],
        allocatedResources: wanted[name].requests,
        restartCount: 0,
      });
    }
    expect(conditions('web')).toEqual([]);
    expect(harness.cluster.events).toEqual([
      expect.stringMatching(
        /^Normal ResizeStarted Pod\/web: Pod resize started: \{"containers":\[\{"name":"a","resources":\{"limits":\{"cpu":"500m","memory":"150Mi"\}.*"generation":2\}$/,
      ),
      expect.stringMatching(/^Normal ResizeCompleted Pod\/web: Pod resize completed: /),
    ]);
  });

  it('restarts a container if its resize policy says so, whatever the restart policy', async () => {
    const resizePolicy: ContainerResizePolicy[] = [
      { resourceName: 'cpu', restartPolicy: 'NotRequired' },
      { resourceName: 'memory', restartPolicy: 'RestartContainer' },
    ];
    await add('web', { a: { requests: { cpu: '1', memory: '100Mi' } }, b: {} }, (pod) => {
      pod.spec!.restartPolicy = 'OnFailure';
      pod.spec!.containers[0]!.resizePolicy = resizePolicy;
    });
    await resize('web', { a: { requests: { cpu: '2', memory: '100Mi' } } });
    expect(harness.runtime.takeCalls()).toEqual(['update a memory=undefined quota=undefined shares=2048']);
    await resize('web', { a: { requests: { cpu: '2', memory: '200Mi' } } });
    expect(harness.runtime.takeCalls()).toEqual(['stop a 30s', 'create a #1', 'start a']);
    expect(harness.cluster.events).toContain('Normal Killing Pod/web: Container a resize requires restart');
    expect(container('web', 'a')).toMatchObject({
      restartCount: 1,
      resources: { requests: { cpu: '2', memory: '200Mi' } },
      state: { running: {} },
    });
    expect(container('web', 'b')?.restartCount).toBe(0);
    expect(conditions('web')).toEqual([]);
  });

  it('defers a resize that does not fit until another pod needs less', async () => {
    await add('other', { a: { requests: { cpu: '2' } } });
    await add('web', { a: { requests: { cpu: '1' } } });
    await resize('web', { a: { requests: { cpu: '3' } } });
    expect(harness.runtime.takeCalls()).toEqual([]);
    expect(conditions('web')).toMatchObject([
      {
        type: 'PodResizePending',
        status: 'True',
        reason: 'Deferred',
        message: "Node didn't have enough resource: cpu, requested: 3000, used: 2000, capacity: 4000",
        observedGeneration: 2,
      },
    ]);
    expect(container('web', 'a')).toMatchObject({
      allocatedResources: { cpu: '1' },
      resources: { requests: { cpu: '1' } },
    });
    await resize('other', { a: { requests: { cpu: '1' } } });
    expect(harness.runtime.takeCalls()).toHaveLength(2);
    expect(container('web', 'a')?.allocatedResources).toEqual({ cpu: '3' });
    expect(conditions('web')).toEqual([]);
  });

  it('reports a resize beyond the capacity of the node as infeasible, until it is reverted', async () => {
    await add('web', { a: { requests: { cpu: '1' } } });
    await resize('web', { a: { requests: { cpu: '1000' } } });
    expect(conditions('web')).toMatchObject([
      {
        type: 'PodResizePending',
        reason: 'Infeasible',
        message: "Node didn't have enough capacity: cpu, requested: 1000000, capacity: 4000",
      },
    ]);
    await resize('web', { a: { requests: { cpu: '1' } } });
    expect(conditions('web')).toEqual([]);
    expect(harness.runtime.takeCalls()).toEqual([]);
  });

  it('does not set a memory limit below the usage of a container, and retries', async () => {
    await add('web', { a: { limits: { memory: '200Mi' } } });
    const [{ id, pod, name }] = [harness.runtime.running('a')!];
    const usage = { cpuNanoseconds: 0, memoryWorkingSetBytes: 0, memoryRssBytes: 0, timestamp: 0, startedAt: 0 };
    harness.runtime.usage = [{ containerId: id, pod, name, ...usage, memoryUsageBytes: 150 * 2 ** 20 }];
    await resize('web', { a: { limits: { memory: '100Mi' } } });
    expect(conditions('web')).toMatchObject([
      {
        type: 'PodResizeInProgress',
        reason: 'Error',
        message:
          'cannot decrease memory limits: [attempting to set pod memory limit (104857600) below current usage (157286400), ' +
          'attempting to set container "a" memory limit (104857600) below current usage (157286400)]',
      },
    ]);
    expect(container('web', 'a')?.resources).toEqual({ limits: { memory: '200Mi' } });
    harness.runtime.usage = [];
    await harness.run(11_000);
    expect(container('web', 'a')?.resources).toEqual({ limits: { memory: '100Mi' } });
    expect(conditions('web')).toEqual([]);
  });

  it('applies a resize that was requested while the agent was stopped', async () => {
    await add('web', { a: { requests: { cpu: '1' } } });
    await harness.stop();
    await resize('web', { a: { requests: { cpu: '2' } } });
    await harness.start({ capacity: { cpu: '4', memory: '1Gi' } });
    await harness.run(200);
    expect(container('web', 'a')).toMatchObject({ resources: { requests: { cpu: '2' } }, restartCount: 0 });
  });

  describe('with pod-level resources', () => {
    const mi = 2 ** 20;
    const both = (cpu: string, memory: string) => ({ requests: { cpu, memory }, limits: { cpu, memory } });
    const addLimited = (change?: (pod: Pod) => void) =>
      add('web', { a: {} }, (pod) => {
        pod.spec!.resources = both('1', '200Mi');
        change?.(pod);
      });
    const resizePod = async (wanted: ResourceRequirements): Promise<void> => {
      harness.cluster.edit(resources.pods, 'default/web', (pod) => (pod.spec!.resources = wanted));
      await resize('web', {});
    };

    it('limits the pod, and each container without a limit of its own', async () => {
      harness.cluster.add(harness.pod('web', (pod) => (pod.spec!.resources = both('1', '200Mi'))));
      await harness.run(200);
      expect(harness.runtime.takeCalls().slice(0, 2)).toEqual([
        `create-pod-cgroup memory=${200 * mi} quota=100000 shares=1024`,
        'sandbox web',
      ]);
      expect([...harness.runtime.configs.values()]).toMatchObject([
        { resources: { memoryLimitBytes: 200 * mi, cpuQuota: 100_000 } },
      ]);
      expect(harness.cluster.events.join()).not.toContain('Resize');
    });

    it('raises limits of the pod before the limits of its containers, and lowers them afterwards', async () => {
      await addLimited();
      await resizePod(both('2', '100Mi'));
      expect(harness.runtime.takeCalls()).toEqual([
        `update-pod-cgroup memory=${200 * mi} quota=200000 shares=undefined`,
        `update a memory=${100 * mi} quota=200000 shares=2048`,
        `update-pod-cgroup memory=${100 * mi} quota=200000 shares=2048`,
      ]);
      expect(harness.status('web')).toMatchObject({
        allocatedResources: { cpu: '2', memory: '100Mi' },
        resources: both('2', '100Mi'),
      });
      expect(container('web', 'a')?.resources).toEqual({});
    });

    it('applies limits that were added while the agent was stopped, and warns that they are not shared', async () => {
      await add('web', { a: { requests: { cpu: '1' } }, b: { limits: { memory: '50Mi' } } });
      await harness.stop();
      await resizePod({ limits: { memory: '200Mi' } });
      const update = jest.spyOn(harness.runtime, 'updateResources');
      await harness.start({ capacity: { cpu: '4', memory: '1Gi' } });
      await harness.run(200);
      expect(update.mock.calls).toMatchObject([[harness.runtime.running('a')?.id, { memoryLimitBytes: 200 * mi }]]);
      await resizePod({ limits: { memory: '300Mi' } });
      expect(harness.cluster.events.join()).toContain('Warning PodLimitsNotShared');
    });

    it('restarts a container whose inherited limit changes, if its resize policy says so', async () => {
      await addLimited(({ spec }) => {
        spec!.containers[0]!.resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }];
      });
      await resizePod(both('1', '300Mi'));
      expect(container('web', 'a')).toMatchObject({ restartCount: 1, ready: true });
      expect(conditions('web')).toEqual([]);
    });

    it('does not set a limit below the usage of the pod, also after a restart of the agent', async () => {
      await addLimited();
      harness.runtime.podMemoryUsage = 150 * mi;
      await resizePod(both('1', '100Mi'));
      await harness.stop();
      await harness.start({ capacity: { cpu: '4', memory: '1Gi' } });
      await harness.run(200);
      expect(conditions('web')[0]?.message).toContain(
        'attempting to set pod memory limit (104857600) below current usage',
      );
      expect(harness.status('web').resources).toEqual(both('1', '200Mi'));
      harness.runtime.podMemoryUsage = 0;
      await harness.run(11_000);
      expect(harness.runtime.takeCalls()).toContain(`update a memory=${100 * mi} quota=100000 shares=1024`);
      expect(harness.status('web').resources).toEqual(both('1', '100Mi'));
    });
  });
});
