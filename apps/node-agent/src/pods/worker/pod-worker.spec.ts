import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { resources } from '#api';
import { RuntimeError } from '#runtime';
import { AgentHarness } from '../../testing/agent-harness';

describe('pod worker', () => {
  let harness: AgentHarness;
  beforeEach(() => {
    harness = new AgentHarness();
  });
  afterEach(() => harness.stop());

  const waiting = (name: string) => harness.status(name).containerStatuses?.[0]?.state?.waiting;

  it('restarts a container only once if its sandbox ends while the pod is being observed', async () => {
    const { runtime } = harness;
    const listContainers = runtime.listContainers.bind(runtime);
    const spy = jest.spyOn(runtime, 'listContainers');
    await harness.start();
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    spy.mockImplementationOnce(async (uid) => {
      await runtime.stopSandbox(runtime.running('main')!.sandboxId);
      return listContainers(uid);
    });
    harness.cluster.edit(resources.pods, 'default/web', (pod) => (pod.metadata!.generation! += 1));
    await harness.run(60_000);
    expect(harness.status('web').containerStatuses).toMatchObject([{ restartCount: 1, ready: true }]);
  });

  it('pulls a missing image', async () => {
    await harness.start();
    harness.cluster.add(harness.pod('web', (pod) => (pod.spec!.containers[0]!.image = 'nginx:1.27')));
    await harness.run(100);
    expect(harness.runtime.takeCalls()).toEqual(['sandbox web', 'pull nginx:1.27', 'create main', 'start main']);
    expect(harness.cluster.events.slice(0, 2)).toEqual([
      'Normal Pulling Pod/web: Pulling image "nginx:1.27"',
      'Normal Pulled Pod/web: Successfully pulled image "nginx:1.27" in 0s (0s including waiting). Image size: 1000 bytes.',
    ]);
  });

  it.each(['Always', 'Never'])(
    'replaces an image with restart policy %s, and stays ready unless that fails',
    async (policy) => {
      const setImage = async (image: string) => {
        harness.cluster.takeWrites();
        harness.cluster.edit(resources.pods, 'default/web', (pod) => {
          pod.spec!.containers[0]!.image = image;
          pod.metadata!.generation! += 1;
        });
        await harness.run(100);
        return JSON.stringify(harness.cluster.takeWriteDetails());
      };
      await harness.start();
      harness.cluster.add(harness.pod('web', (pod) => (pod.spec!.restartPolicy = policy)));
      await harness.run(100);
      expect(await setImage('nginx:2')).not.toContain('"ready":false');
      expect(harness.status('web').containerStatuses).toMatchObject([{ image: 'nginx:2', restartCount: 1 }]);

      harness.runtime.failures.set('pull nginx:9', new RuntimeError('image-not-found', 'manifest unknown'));
      expect(await setImage('nginx:9')).toContain('"ready":false');
      expect(waiting('web')?.reason).toBe('ErrImagePull');
    },
  );

  it('backs off from an image that cannot be pulled', async () => {
    await harness.start();
    harness.runtime.failures.set('pull nginx:9', new RuntimeError('image-not-found', 'manifest unknown'));
    harness.cluster.add(harness.pod('web', (pod) => (pod.spec!.containers[0]!.image = 'nginx:9')));
    await harness.run(100);
    expect(waiting('web')).toEqual({ reason: 'ErrImagePull', message: 'manifest unknown' });
    await harness.run(2000);
    expect(waiting('web')).toEqual({
      reason: 'ImagePullBackOff',
      message: 'Back-off pulling image "nginx:9": ErrImagePull: manifest unknown',
    });
    expect(harness.status('web').phase).toBe('Pending');
    expect(harness.cluster.events).toContain(
      'Warning Failed Pod/web: Failed to pull image "nginx:9": manifest unknown',
    );
    expect(harness.cluster.events).toContain('Warning Failed Pod/web: Error: ImagePullBackOff');
    harness.runtime.failures.clear();
    await harness.run(10_000);
    expect(harness.status('web').phase).toBe('Running');
  });

  it.each([
    ['Never', 'gone:1', 'ErrImageNeverPull', 'Container image "gone:1" is not present with pull policy of Never'],
    [
      'IfNotPresent',
      'Bad:Image:Name',
      'InvalidImageName',
      'Failed to apply default image tag "Bad:Image:Name": couldn\'t parse image name "Bad:Image:Name": invalid reference format',
    ],
  ])('reports why an image with pull policy %s is not available', async (imagePullPolicy, image, reason, message) => {
    await harness.start();
    harness.cluster.add(
      harness.pod('web', (pod) => Object.assign(pod.spec!.containers[0]!, { image, imagePullPolicy })),
    );
    await harness.run(100);
    expect(waiting('web')).toEqual({ reason, message });
  });

  it('sorts the statuses of containers by name', async () => {
    await harness.start();
    harness.cluster.add(harness.pod('web', (pod) => pod.spec!.containers.push({ name: 'agent', image: 'image' })));
    await harness.run(100);
    expect(harness.status('web').containerStatuses).toMatchObject([{ name: 'agent' }, { name: 'main' }]);
  });

  it('starts a container with a ConfigMap that has just changed', async () => {
    const start = async (key: string) => {
      const env = [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'settings', key } } }];
      harness.cluster.add(harness.pod(key, (pod) => (pod.spec!.containers[0]!.env = env)));
      await harness.run(100);
      return harness.status(key).phase;
    };
    await harness.start();
    await harness.cluster.client.create(resources.configMaps, {
      metadata: { namespace: 'default', name: 'settings' },
      data: { old: '1' },
    });
    expect(await start('old')).toBe('Running');
    harness.cluster.edit(resources.configMaps, 'default/settings', (map) => (map.data = { new: '2' }));
    expect(await start('new')).toBe('Running');
  });

  it('waits for missing ConfigMaps and keys', async () => {
    await harness.start();
    harness.cluster.add(
      harness.pod('web', (pod) => {
        pod.spec!.containers[0]!.env = [
          { name: 'A', valueFrom: { configMapKeyRef: { name: 'settings', key: 'a' } } },
          { name: 'B', value: '$(A)-$(POD)-$$(A)-$(NONE)' },
        ];
      }),
    );
    await harness.run(100);
    expect(waiting('web')).toEqual({ reason: 'CreateContainerConfigError', message: 'configmap "settings" not found' });
    expect(harness.cluster.events).toContain('Warning Failed Pod/web: Error: configmap "settings" not found');
    const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'default', name: 'settings' } };
    harness.cluster.add(settings);
    await harness.run(12_000);
    expect(waiting('web')?.message).toBe("couldn't find key a in ConfigMap default/settings");
    harness.cluster.add({ ...settings, data: { a: '1' } } as never);
    await harness.run(25_000);
    const { id } = harness.runtime.running('main')!;
    expect(harness.runtime.configs.get(id)?.env.slice(0, 2)).toEqual([
      { name: 'A', value: '1' },
      { name: 'B', value: '1-$(POD)-$(A)-$(NONE)' },
    ]);
  });

  it('reports the error of the runtime if a container cannot start', async () => {
    await harness.start();
    harness.runtime.failures.set('start main', new RuntimeError('start-failed', 'exec: "nope": not found'));
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    expect(waiting('web')).toEqual({ reason: 'RunContainerError', message: 'exec: "nope": not found' });
  });

  it('starts pods when the node gets its podCIDR', async () => {
    harness.cluster.add({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' }, spec: { podCIDR: '' } } as never);
    await harness.start();
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    expect(harness.runtime.takeCalls()).toEqual([]);
    harness.cluster.edit(resources.nodes, 'n1', (node) => (node.spec = { podCIDR: '10.9.0.0/24' }));
    await harness.run(100);
    expect(harness.status('web')).toMatchObject({ phase: 'Running', podIP: '10.9.0.2' });
  });

  it('waits for the service proxy before the first signal, for at most ten seconds', async () => {
    const drained: string[] = [];
    await harness.start({}, { beforeSigterm: (pod) => new Promise(() => drained.push(pod.metadata?.name ?? '')) });
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    harness.runtime.takeCalls();
    await harness.cluster.client.delete(resources.pods, { namespace: 'default', name: 'web' });
    await harness.run(9900);
    expect([drained, harness.runtime.takeCalls()]).toEqual([['web'], []]);
    await harness.run(200);
    expect(harness.runtime.takeCalls()[0]).toBe('stop main 30s');
  });

  it.each([
    ['before it removes the network of a pod', false, ['web 10.0.1.2', 'stop-sandbox']],
    ['unless the pod has the network of the node', true, ['stop-sandbox']],
  ])('ends connections %s', async (_, hostNetwork, expected) => {
    const calls: string[] = [];
    await harness.start(
      {},
      {
        beforeNetworkRemoval: async (pod, ip) => {
          calls.push(...harness.runtime.takeCalls(), `${pod.metadata?.name} ${ip}`);
        },
      },
    );
    harness.cluster.add(harness.pod('web', (pod) => (pod.spec!.hostNetwork = hostNetwork)));
    await harness.run(100);
    harness.runtime.takeCalls();
    await harness.cluster.client.delete(resources.pods, { namespace: 'default', name: 'web' });
    await harness.run(2000);
    calls.push(...harness.runtime.takeCalls());
    const relevant = calls.map((call) => call.replace(/^(stop-sandbox) .*/, '$1'));
    expect(relevant.filter((call) => /^(web|stop-sandbox)/.test(call))).toEqual(expected);
  });

  it('runs preStop hooks within the grace period, which can be shortened', async () => {
    await harness.start();
    harness.runtime.stubborn.add('main');
    harness.cluster.add(
      harness.pod('web', (pod) => (pod.spec!.containers[0]!.lifecycle = { preStop: { sleep: { seconds: 5 } } })),
    );
    await harness.run(100);
    harness.runtime.takeCalls();
    await harness.cluster.client.delete(resources.pods, { namespace: 'default', name: 'web' });
    await harness.run(4000);
    expect(harness.runtime.takeCalls()).toEqual([]);
    await harness.run(2000);
    expect(harness.runtime.takeCalls()).toEqual(['stop main 25s']);
    harness.cluster.edit(resources.pods, 'default/web', (pod) => (pod.metadata!.deletionGracePeriodSeconds = 1));
    await harness.run(3000);
    expect(harness.runtime.takeCalls()).toContain('stop main 1s');
    expect(harness.cluster.get(resources.pods, 'default/web')).toBeUndefined();
  });

  it('kills a container whose postStart hook fails', async () => {
    await harness.start();
    harness.runtime.execResults.set('false', { exitCode: 1, output: 'no' });
    harness.cluster.add(
      harness.pod(
        'web',
        (pod) => (pod.spec!.containers[0]!.lifecycle = { postStart: { exec: { command: ['false'] } } }),
      ),
    );
    await harness.run(100);
    expect(harness.runtime.takeCalls()).toContain('stop main 30s');
    expect(waiting('web')?.reason).toBe('PostStartHookError');
    expect(harness.cluster.events).toContain('Normal Killing Pod/web: FailedPostStartHook');
  });

  it.each([
    ['sends the requests of hooks', true, ['/hook']],
    ['sends no requests of hooks for simulated pods', false, []],
  ])('%s', async (_, reachesPods, expected) => {
    const requests: string[] = [];
    const server = createServer((request, response) => {
      requests.push(request.url ?? '');
      response.end();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    try {
      await harness.start({ reachesPods });
      const postStart = { httpGet: { host: '127.0.0.1', port, path: '/hook' } };
      harness.cluster.add(harness.pod('web', (pod) => (pod.spec!.containers[0]!.lifecycle = { postStart })));
      while (harness.status('web').phase !== 'Running') await harness.run(100);
      expect(requests).toEqual(expected);
    } finally {
      server.close();
    }
  });

  it('warns if a probe is redirected to another host', async () => {
    const server = createServer((_, response) => response.writeHead(302, { location: 'http://other.invalid/' }).end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    try {
      await harness.start();
      const livenessProbe = { httpGet: { host: '127.0.0.1', port, path: '/' } };
      harness.cluster.add(harness.pod('web', (pod) => (pod.spec!.containers[0]!.livenessProbe = livenessProbe)));
      const warnings = () => harness.cluster.events.filter((event) => event.startsWith('Warning'));
      while (warnings().length === 0) await harness.run(100);
      expect(warnings()[0]).toBe(
        'Warning ProbeWarning Pod/web: Liveness probe warning: Probe terminated redirects, Response body: ',
      );
    } finally {
      server.close();
    }
  });

  it('restarts a container whose liveness probe fails', async () => {
    await harness.start();
    harness.runtime.execResults.set('check', { exitCode: 1, output: 'bad' });
    harness.cluster.add(
      harness.pod('web', (pod) => {
        pod.spec!.containers[0]!.livenessProbe = {
          exec: { command: ['check'] },
          periodSeconds: 2,
          failureThreshold: 2,
        };
      }),
    );
    await harness.run(100);
    expect(harness.runtime.running('main')?.attempt).toBe(0);
    harness.runtime.execResults.clear();
    await harness.run(100);
    await harness.run(3000);
    harness.runtime.execResults.set('check', { exitCode: 1, output: 'bad' });
    await harness.run(4000);
    expect(harness.cluster.events).toContain('Warning Unhealthy Pod/web: Liveness probe failed: bad');
    expect(harness.cluster.events).toContain(
      'Normal Killing Pod/web: Container main failed liveness probe, will be restarted',
    );
    harness.runtime.execResults.clear();
    await harness.run(100);
    expect(harness.runtime.running('main')?.attempt).toBe(1);
  });

  it('is ready after its startup and readiness probes succeed', async () => {
    await harness.start();
    harness.runtime.execResults.set('up', { exitCode: 1, output: '' });
    harness.cluster.add(
      harness.pod('web', (pod) => {
        const probe = { exec: { command: ['up'] }, periodSeconds: 1, failureThreshold: 30 };
        Object.assign(pod.spec!.containers[0]!, {
          startupProbe: probe,
          readinessProbe: { exec: { command: ['ready'] } },
        });
      }),
    );
    await harness.run(3000);
    expect(harness.status('web').containerStatuses?.[0]).toMatchObject({ started: false, ready: false });
    expect(harness.status('web').conditions?.find(({ type }) => type === 'Ready')).toMatchObject({
      status: 'False',
      reason: 'ContainersNotReady',
      message: 'containers with unready status: [main]',
    });
    harness.runtime.execResults.clear();
    await harness.run(1500);
    expect(harness.status('web').containerStatuses?.[0]).toMatchObject({ started: true, ready: true });
  });

  it('is ready when other components have set the conditions of its readiness gates', async () => {
    await harness.start();
    harness.cluster.add(
      harness.pod('web', ({ spec }) => (spec!.readinessGates = [{ conditionType: 'example.com/lb' }])),
    );
    const ready = () => harness.status('web').conditions?.find(({ type }) => type === 'Ready');
    const setGate = (status: string) =>
      harness.cluster.edit(resources.pods, 'default/web', (pod) => {
        const others = pod.status!.conditions!.filter(({ type }) => type !== 'example.com/lb');
        pod.status!.conditions = [...others, { type: 'example.com/lb', status }];
      });
    await harness.run(100);
    expect(ready()).toMatchObject({ status: 'False', reason: 'ReadinessGatesNotReady' });
    setGate('True');
    await harness.run(100);
    expect(ready()).toMatchObject({ status: 'True' });
    setGate('False');
    await harness.run(100);
    expect(ready()).toMatchObject({
      status: 'False',
      message: 'the status of pod readiness gate "example.com/lb" is not "True", but False',
    });
  });

  it('stays initialized while a sidecar restarts', async () => {
    await harness.start();
    const sidecar = { name: 'side', image: 'image', imagePullPolicy: 'IfNotPresent', restartPolicy: 'Always' };
    harness.cluster.add(harness.pod('web', ({ spec }) => (spec!.initContainers = [sidecar])));
    await harness.run(100);
    // The second restart is delayed.
    for (let round = 0; round < 2; round++) {
      harness.runtime.exit('side', 1);
      await harness.run(100);
    }
    const { initContainerStatuses, conditions } = harness.status('web');
    expect(initContainerStatuses?.[0]).toMatchObject({ started: false, state: { waiting: {} } });
    expect(conditions?.find(({ type }) => type === 'Initialized')).toMatchObject({ status: 'True' });
  });

  it('terminates a pod after activeDeadlineSeconds', async () => {
    await harness.start();
    harness.cluster.add(harness.pod('web', (pod) => (pod.spec!.activeDeadlineSeconds = 20)));
    await harness.run(19_000);
    expect(harness.status('web').phase).toBe('Running');
    await harness.run(2000);
    expect(harness.status('web')).toMatchObject({ phase: 'Failed', reason: 'DeadlineExceeded' });
    expect(harness.runtime.running('main')).toBeUndefined();
  });

  it('terminates a pod whose deadline expires during a pass', async () => {
    const { runtime, cluster } = harness;
    const listContainers = runtime.listContainers.bind(runtime);
    const listing = jest.spyOn(runtime, 'listContainers');
    await harness.start();
    cluster.add(harness.pod('web'));
    await harness.run(15_000);
    listing.mockImplementationOnce((podUid) => {
      cluster.clock.jump(10_000);
      return listContainers(podUid);
    });
    cluster.edit(resources.pods, 'default/web', (pod) => {
      pod.metadata!.generation = 2;
      pod.spec!.activeDeadlineSeconds = 20;
    });
    await harness.run(500);
    expect(harness.status('web')).toMatchObject({ phase: 'Failed', reason: 'DeadlineExceeded' });
  });

  it('reports a pod as failed only when its containers have ended', async () => {
    await harness.start();
    harness.runtime.stubborn.add('main');
    harness.cluster.add(harness.pod('web', (pod) => (pod.spec!.activeDeadlineSeconds = 20)));
    await harness.run(25_000);
    expect(harness.status('web')).toMatchObject({ phase: 'Running' });
    expect(harness.status('web').reason).toBeUndefined();
    expect(harness.status('web').conditions).toContainEqual(
      expect.objectContaining({ type: 'Ready', status: 'False' }),
    );
    await harness.run(30_000);
    expect(harness.status('web')).toMatchObject({ phase: 'Failed', reason: 'DeadlineExceeded' });
  });

  it('leaves a succeeded pod alone', async () => {
    await harness.start();
    harness.cluster.add(harness.pod('job', (pod) => (pod.spec!.restartPolicy = 'Never')));
    await harness.run(100);
    harness.runtime.exit('main', 0);
    await harness.run(100);
    expect(harness.status('job')).toMatchObject({ phase: 'Succeeded' });
    harness.runtime.takeCalls();
    await harness.run(120_000);
    expect(harness.runtime.takeCalls()).toEqual([]);
  });

  it('reports ContainerStatusUnknown for containers that had not started when the pod ended', async () => {
    await harness.start();
    harness.runtime.failures.set('pull nginx:9', new RuntimeError('image-not-found', 'manifest unknown'));
    harness.cluster.add(
      harness.pod('web', (pod) => {
        pod.spec!.activeDeadlineSeconds = 5;
        pod.spec!.containers[0]!.image = 'nginx:9';
      }),
    );
    await harness.run(6000);
    expect(harness.status('web')).toMatchObject({ phase: 'Failed', reason: 'DeadlineExceeded' });
    expect(harness.status('web').containerStatuses?.[0]?.state).toEqual({
      terminated: {
        exitCode: 137,
        reason: 'ContainerStatusUnknown',
        message: 'The container could not be located when the pod was terminated',
      },
    });
  });

  it('leaves main containers waiting after an init container failed', async () => {
    await harness.start();
    harness.cluster.add(
      harness.pod('web', (pod) => {
        pod.spec!.restartPolicy = 'Never';
        pod.spec!.initContainers = [{ name: 'first', image: 'app:1' }];
      }),
    );
    await harness.run(100);
    harness.runtime.exit('first', 4);
    await harness.run(100);
    expect(harness.status('web').phase).toBe('Failed');
    expect(harness.status('web').containerStatuses?.[0]?.state).toEqual({ waiting: { reason: 'PodInitializing' } });
  });

  it('restores a status that another client changed', async () => {
    await harness.start();
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    harness.cluster.edit(resources.pods, 'default/web', (pod) => (pod.status = { phase: 'Pending' }));
    await harness.run(100);
    expect(harness.status('web')).toMatchObject({ phase: 'Running', podIP: '10.0.1.2' });
  });

  it('terminates a pod that another client has marked as failed', async () => {
    await harness.start();
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    harness.cluster.edit(resources.pods, 'default/web', (pod) => (pod.status!.phase = 'Failed'));
    await harness.run(3000);
    expect(harness.runtime.running('main')).toBeUndefined();
    expect(harness.status('web')).toMatchObject({ phase: 'Failed' });
  });

  describe('after a restart of the agent', () => {
    const restart = async (): Promise<void> => {
      await harness.stop();
      await harness.start();
    };

    it('adopts running pods and their addresses', async () => {
      await harness.start();
      harness.cluster.add(harness.pod('web'));
      await harness.run(100);
      await harness.stop();
      harness.cluster.takeWrites();
      await harness.start();
      harness.cluster.add(harness.pod('other'));
      await harness.run(100);
      expect(harness.status('web')).toMatchObject({ phase: 'Running', podIP: '10.0.1.2' });
      expect(harness.status('other').podIP).toBe('10.0.1.3');
      expect(harness.cluster.takeWrites().filter((write) => write.endsWith('default/web'))).toEqual([]);
      expect(harness.runtime.takeCalls()).toEqual(['sandbox other', 'create main', 'start main']);
    });

    it('fails a run-once pod whose container the runtime has lost, and does not run it again', async () => {
      await harness.start();
      harness.cluster.add(
        harness.pod('job', (pod) => {
          pod.spec!.restartPolicy = 'Never';
          pod.metadata!.annotations = { 'nestor.dev/run-once': 'true' };
        }),
      );
      await harness.run(100);
      await harness.stop();
      for (const { id } of await harness.runtime.listContainers()) await harness.runtime.removeContainer(id);
      for (const { id } of await harness.runtime.listSandboxes()) await harness.runtime.removeSandbox(id);
      harness.runtime.takeCalls();
      await harness.start();
      await harness.run(100);
      expect(harness.status('job')).toMatchObject({
        phase: 'Failed',
        containerStatuses: [{ state: { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown' } } }],
      });
      expect(harness.runtime.takeCalls()).toEqual([]);
    });

    it('restarts a container that ended in the meantime', async () => {
      await harness.start();
      harness.cluster.add(harness.pod('web'));
      await harness.run(100);
      await harness.stop();
      harness.runtime.exit('main', 3);
      await harness.start();
      await harness.run(100);
      expect(harness.status('web').containerStatuses?.[0]).toMatchObject({
        restartCount: 1,
        lastState: { terminated: { exitCode: 3 } },
      });
    });

    it('removes pods that were deleted from the API', async () => {
      await harness.start();
      harness.cluster.add(harness.pod('web'));
      await harness.run(100);
      await harness.stop();
      harness.cluster.remove(resources.pods, 'default/web');
      await harness.start();
      await harness.run(3000);
      expect([harness.runtime.containers.size, harness.runtime.sandboxes.size]).toEqual([0, 0]);
    });

    it('leaves no timer behind', async () => {
      await harness.start();
      harness.cluster.add(harness.pod('web'));
      await harness.run(100);
      await restart();
      await harness.stop();
      expect(harness.cluster.clock.pending).toBe(0);
    });
  });

  it('reports NotReady while the runtime is unavailable, and continues afterwards', async () => {
    await harness.start();
    harness.runtime.isAvailable = false;
    harness.cluster.add(harness.pod('web'));
    await harness.run(12_000);
    const ready = () =>
      harness.cluster.get(resources.nodes, 'n1')?.status?.conditions?.find(({ type }) => type === 'Ready');
    expect(ready()).toMatchObject({
      status: 'False',
      reason: 'KubeletNotReady',
      message: 'container runtime is down: the engine does not respond',
    });
    harness.runtime.isAvailable = true;
    await harness.run(15_000);
    expect(ready()).toMatchObject({
      status: 'True',
      reason: 'KubeletReady',
      message: 'kubelet is posting ready status',
    });
    expect(harness.status('web').phase).toBe('Running');
  });
});
