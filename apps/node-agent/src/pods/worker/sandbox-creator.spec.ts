import { type PodSpec, resources } from '#api';
import { AgentHarness } from '../../testing/agent-harness';

describe('isolation that a pod asks for', () => {
  let harness: AgentHarness;
  beforeEach(async () => {
    harness = new AgentHarness();
    harness.runtime.handlers = ['runc', 'runsc'];
    await harness.start();
  });
  afterEach(() => harness.stop());

  const add = async (spec: Partial<PodSpec>, handler = 'runsc'): Promise<string[]> => {
    const runtimeClass = { apiVersion: 'node.k8s.io/v1', kind: 'RuntimeClass', metadata: { name: 'safe' }, handler };
    harness.cluster.add(runtimeClass);
    harness.cluster.add(harness.pod('web', (pod) => Object.assign(pod.spec!, spec)));
    await harness.run(200);
    return harness.runtime.takeCalls();
  };

  it('runs sandbox and containers with the handler of the RuntimeClass, also after that has changed', async () => {
    expect(await add({ runtimeClassName: 'safe' })).toEqual([
      'sandbox web with runsc',
      'create main with runsc',
      'start main',
    ]);
    harness.cluster.edit(resources.runtimeClasses, 'safe', (changed) => (changed.handler = 'runc'));
    harness.runtime.exit('main', 1);
    await harness.run(200);
    expect(harness.runtime.takeCalls()).toEqual(['create main #1 with runsc', 'start main']);
  });

  it.each<[Partial<PodSpec>, string]>([
    [{ runtimeClassName: 'safe' }, 'no runtime for "kata" is configured; this node has runc, runsc'],
    [{ hostUsers: false }, "can't set `spec.hostUsers: false`, runtime does not support user namespaces"],
  ])('does not start a pod with %j without that isolation', async (spec, cause) => {
    expect(await add(spec, 'kata')).toEqual([]);
    expect(harness.status('web').phase).toBe('Pending');
    expect(harness.cluster.events).toContain(
      `Warning FailedCreatePodSandBox Pod/web: Failed to create pod sandbox: ${cause}`,
    );
  });

  it('accepts anything if pods are simulated', async () => {
    harness.runtime.handlers = undefined;
    await add({ runtimeClassName: 'safe', hostUsers: false }, 'kata');
    expect(harness.status('web').phase).toBe('Running');
  });

  it('lists the handlers in the status of the node', () => {
    const { runtimeHandlers } = harness.cluster.get(resources.nodes, 'n1')?.status ?? {};
    expect(runtimeHandlers?.map(({ name }) => name)).toEqual(['', 'runc', 'runsc']);
  });

  it('rejects a pod for another operating system', async () => {
    await add({ os: { name: 'windows' } });
    expect(harness.status('web')).toMatchObject({ phase: 'Failed', reason: 'PodOSNotSupported' });
  });
});
