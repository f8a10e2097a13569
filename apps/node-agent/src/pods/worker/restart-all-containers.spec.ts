import { type Container, type ContainerRestartRule, resources } from '#api';
import { AgentHarness } from '../../testing/agent-harness';

const restartAll = (operator: string, value: number): Partial<Container> => {
  const rule: ContainerRestartRule = { action: 'RestartAllContainers', exitCodes: { operator, values: [value] } };
  return { restartPolicy: 'Never', restartPolicyRules: [rule] };
};
const container = (name: string, rest: Partial<Container> = {}): Container => ({
  name,
  image: 'image',
  imagePullPolicy: 'IfNotPresent',
  ...rest,
});

describe('the restart rule RestartAllContainers', () => {
  let harness: AgentHarness;
  beforeEach(async () => {
    harness = await new AgentHarness().start();
  });
  afterEach(() => harness.stop());

  const add = async (containers: Container[], initContainers: Container[] = []): Promise<void> => {
    harness.cluster.add(
      harness.pod('job', (pod) => Object.assign(pod.spec!, { restartPolicy: 'Never', containers, initContainers })),
    );
    await harness.run(200);
    harness.runtime.takeCalls();
  };
  const exit = async (name: string, code: number): Promise<string[]> => {
    harness.runtime.exit(name, code);
    await harness.run(200);
    return harness.runtime.takeCalls();
  };
  const condition = (type: string) => harness.status('job').conditions?.find((known) => known.type === type);

  it('kills the other containers without their hooks, and starts again with the init containers', async () => {
    const lifecycle = { preStop: { sleep: { seconds: 20 } } };
    await add([container('watcher', restartAll('In', 42)), container('worker', { lifecycle })], [container('setup')]);
    await exit('setup', 0);
    const { podIP } = harness.status('job');

    expect(await exit('watcher', 42)).toEqual(['stop worker 0s', 'create setup #1', 'start setup']);
    expect(harness.status('job')).toMatchObject({
      phase: 'Running',
      containerStatuses: [
        { state: { waiting: { reason: 'RestartingAllContainers' } }, lastState: { terminated: { exitCode: 42 } } },
        { state: { waiting: { reason: 'RestartingAllContainers' } } },
      ],
    });
    expect(condition('Initialized')?.status).toBe('True');

    expect(await exit('setup', 0)).toEqual(['create watcher #1', 'start watcher', 'create worker #1', 'start worker']);
    expect(harness.status('job')).toMatchObject({ podIP, containerStatuses: [{ ready: true }, { ready: true }] });
    expect(condition('AllContainersRestarting')?.status).toBe('False');
  });

  it('delays only the container that causes repeated restarts', async () => {
    await add([container('watcher', restartAll('In', 42)), container('worker')]);
    await exit('watcher', 42);
    await exit('watcher', 42);
    expect(harness.status('job').containerStatuses).toMatchObject([
      { restartCount: 1, state: { waiting: { reason: 'CrashLoopBackOff' } } },
      { restartCount: 2, ready: true },
    ]);
  });

  it('does not restart for another exit code', async () => {
    await add([container('watcher', restartAll('In', 42)), container('worker')]);
    expect(await exit('watcher', 1)).toEqual([]);
  });

  it('restarts once although the killed containers match their own rules', async () => {
    harness.runtime.stubborn.add('b');
    await add([container('a', restartAll('NotIn', 0)), container('b', restartAll('NotIn', 0))]);
    await exit('a', 1);
    await harness.run(600_000);
    expect(harness.status('job').containerStatuses).toMatchObject([
      { restartCount: 1, ready: true },
      { restartCount: 1, ready: true },
    ]);
  });

  it('restarts for a sidecar, but not when it is stopped because the pod has completed', async () => {
    harness.runtime.stubborn.add('proxy').add('main');
    await add([container('main')], [container('proxy', { ...restartAll('NotIn', 0), restartPolicy: 'Always' })]);
    expect(await exit('proxy', 1)).toEqual([
      'stop main 0s',
      'create proxy #1',
      'start proxy',
      'create main #1',
      'start main',
    ]);
    await exit('main', 0);
    await harness.run(60_000);
    expect(harness.status('job').phase).toBe('Succeeded');
    expect(condition('AllContainersRestarting')).toMatchObject({ status: 'False', reason: 'PodCompleted' });
  });

  it('is continued by a restarted agent', async () => {
    await add([container('watcher', restartAll('In', 42)), container('worker')], [container('setup')]);
    await exit('setup', 0);
    await exit('watcher', 42);
    await harness.stop();
    await harness.start();
    expect(await exit('setup', 0)).toEqual(['create watcher #1', 'start watcher', 'create worker #1', 'start worker']);
  });

  it('does not restart a pod that is being deleted', async () => {
    harness.runtime.stubborn.add('a');
    await add([container('a', restartAll('NotIn', 0))]);
    harness.cluster.edit(resources.pods, 'default/job', ({ metadata }) => {
      Object.assign(metadata!, { deletionTimestamp: '2030-01-01T00:00:00Z', deletionGracePeriodSeconds: 1 });
    });
    await harness.run(5000);
    expect(harness.runtime.takeCalls().filter((call) => call.startsWith('create'))).toEqual([]);
    expect(harness.runtime.running('a')).toBeUndefined();
  });
});
