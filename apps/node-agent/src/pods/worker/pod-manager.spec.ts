import { type Pod, resources } from '#api';
import { AgentHarness } from '../../testing/agent-harness';

describe('admission of pods', () => {
  let harness: AgentHarness;
  beforeEach(() => {
    harness = new AgentHarness();
  });
  afterEach(() => harness.stop());

  it('rejects a pod that does not fit on the node', async () => {
    await harness.start({ maxPods: 1 });
    harness.cluster.add(harness.pod('first'));
    await harness.run(100);
    harness.cluster.add(harness.pod('second'));
    await harness.run(100);
    expect(harness.status('second')).toMatchObject({
      phase: 'Failed',
      reason: 'OutOfpods',
      message: "Pod was rejected: Node didn't have enough resource: pods, requested: 1, used: 1, capacity: 1",
    });
  });

  it.each([
    ['example.com/gpu', '3', 'requested: 3, used: 3, capacity: 4'],
    ['ephemeral-storage', '6Gi', `requested: ${6 * 2 ** 30}, used: ${6 * 2 ** 30}, capacity: ${10 * 2 ** 30}`],
  ])('rejects a pod if the node has not enough %s', async (name, amount, numbers) => {
    await harness.start({ capacity: { 'ephemeral-storage': '10Gi' } });
    harness.cluster.edit(resources.nodes, 'n1', (node) => (node.status!.capacity!['example.com/gpu'] = '4'));
    await harness.run(100);
    for (const pod of ['first', 'second']) {
      const requests = { [name]: amount, 'example.com/of-the-cluster': '1' };
      harness.cluster.add(harness.pod(pod, ({ spec }) => (spec!.containers[0]!.resources = { requests })));
      await harness.run(100);
    }
    expect(harness.status('first').phase).toBe('Running');
    expect(harness.status('second')).toMatchObject({
      reason: `OutOf${name}`,
      message: `Pod was rejected: Node didn't have enough resource: ${name}, ${numbers}`,
    });
  });

  describe('after a forced deletion', () => {
    const replaceByForce = async (change: Parameters<AgentHarness['pod']>[1]): Promise<void> => {
      await harness.start({ capacity: { cpu: '4', memory: '1Gi' } });
      harness.cluster.edit(resources.nodes, 'n1', (node) => (node.status!.capacity!['example.com/gpu'] = '1'));
      harness.runtime.stubborn.add('main');
      harness.cluster.add(harness.pod('old', change));
      await harness.run(100);
      await harness.cluster.client.delete(
        resources.pods,
        { namespace: 'default', name: 'old' },
        { gracePeriodSeconds: 0 },
      );
      harness.runtime.takeCalls();
      harness.cluster.add(harness.pod('new', change));
      await harness.run(100);
    };

    it.each<Record<string, string>>([{ cpu: '3' }, { memory: '600Mi' }, { 'example.com/gpu': '1' }])(
      'admits a pod that needs the resources %j',
      async (requests) => {
        await replaceByForce((pod) => (pod.spec!.containers[0]!.resources = { requests }));
        expect(harness.status('new').phase).toBe('Running');
        expect(harness.runtime.takeCalls()).toContain('sandbox new');
      },
    );

    it.each([true, false])(
      'starts a pod with the same host port when the port is free, hostNetwork %s',
      async (hostNetwork) => {
        await replaceByForce((pod) => {
          pod.spec!.hostNetwork = hostNetwork;
          pod.spec!.containers[0]!.ports = [{ containerPort: 80, hostPort: 80 }];
        });
        expect(harness.status('new').phase).toBe('Pending');
        expect(harness.runtime.takeCalls()).not.toContain('sandbox new');
        await harness.run(35_000);
        const calls = harness.runtime.takeCalls();
        expect(calls.indexOf('sandbox new')).toBeGreaterThan(calls.indexOf('remove-sandbox s1'));
        expect(harness.status('new').phase).toBe('Running');
      },
    );
  });

  it('delays repeated rejections of pods of one controller, and admits the pods if they fit by then', async () => {
    await harness.start({ maxPods: 1 });
    harness.cluster.add(harness.pod('first'));
    await harness.run(100);
    const controller = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'uid-rs', controller: true };
    for (const name of ['a', 'b', 'c']) {
      harness.cluster.add(harness.pod(name, (pod) => (pod.metadata!.ownerReferences = [controller])));
      await harness.run(100);
    }
    const phases = (): unknown[] => ['a', 'b', 'c'].map((name) => harness.status(name).phase);
    expect(phases()).toEqual(['Failed', 'Pending', 'Pending']);
    await harness.run(10_000);
    expect(phases()).toEqual(['Failed', 'Failed', 'Pending']);
    await harness.cluster.client.delete(resources.pods, { namespace: 'default', name: 'first' });
    await harness.run(5000);
    expect(phases()).toEqual(['Failed', 'Failed', 'Running']);
  });

  it('checks node selectors against the current labels of the node', async () => {
    await harness.start();
    harness.cluster.edit(resources.nodes, 'n1', (node) => (node.metadata!.labels = { disk: 'ssd' }));
    harness.cluster.add(harness.pod('fast', (pod) => (pod.spec!.nodeSelector = { disk: 'ssd' })));
    harness.cluster.add(harness.pod('slow', (pod) => (pod.spec!.nodeSelector = { disk: 'tape' })));
    await harness.run(100);
    expect(harness.status('fast').phase).toBe('Running');
    expect(harness.status('slow')).toMatchObject({ phase: 'Failed', reason: 'NodeAffinity' });
  });

  it('checks the required node affinity', async () => {
    const onNode = (name: string) => (pod: Pod) => {
      const matchFields = [{ key: 'metadata.name', operator: 'In', values: [name] }];
      const required = { nodeSelectorTerms: [{ matchFields }] };
      pod.spec!.affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } };
    };
    await harness.start();
    harness.cluster.add(harness.pod('here', onNode('n1')), harness.pod('elsewhere', onNode('n2')));
    await harness.run(100);
    expect(harness.status('here').phase).toBe('Running');
    expect(harness.status('elsewhere')).toMatchObject({ phase: 'Failed', reason: 'NodeAffinity' });
  });
});
