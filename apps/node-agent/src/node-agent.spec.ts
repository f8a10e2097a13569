import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { resources } from '#api';
import { apiError } from '#testing';
import { AgentHarness } from './testing/agent-harness';

describe('node agent', () => {
  let harness: AgentHarness;
  beforeEach(async () => {
    harness = await new AgentHarness().start();
  });
  afterEach(() => harness.stop());

  it('runs a pod and reports it', async () => {
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    expect(harness.runtime.takeCalls()).toEqual(['sandbox web', 'create main', 'start main']);
    expect(harness.cluster.events).toEqual([
      'Normal Pulled Pod/web: Container image "image" already present on machine and can be accessed by the pod',
      'Normal Created Pod/web: Container created',
      'Normal Started Pod/web: Container started',
    ]);
    const status = harness.status('web');
    expect(status).toMatchObject({ phase: 'Running', podIP: '10.0.1.2', hostIP: '192.0.2.1', qosClass: 'BestEffort' });
    expect(status.conditions?.map(({ type, status: value }) => `${type}=${value}`)).toEqual([
      'PodReadyToStartContainers=True',
      'Initialized=True',
      'Ready=True',
      'ContainersReady=True',
      'PodScheduled=True',
    ]);
    expect(status.containerStatuses?.[0]).toMatchObject({
      name: 'main',
      ready: true,
      started: true,
      restartCount: 0,
      containerID: 'docker://c2',
      state: { running: {} },
    });
  });

  it('removes its IPv6 address from its status when it starts without IPv6', async () => {
    const addresses = () => harness.cluster.get(resources.nodes, 'n1')?.status as { addresses?: object[] };
    await harness.agent?.stop();
    await harness.start({ hasIpv6: true, nodeIpv6: 'fd00::1' });
    expect(addresses().addresses).toContainEqual({ type: 'InternalIP', address: 'fd00::1' });
    await harness.agent?.stop();
    await harness.start();
    expect(addresses().addresses).toEqual([
      { type: 'InternalIP', address: '192.0.2.1' },
      { type: 'Hostname', address: 'n1' },
    ]);
  });

  it('records an event when images fill the disk', async () => {
    harness.runtime.collection = {
      disk: { capacityBytes: 2 ** 30, availableBytes: 0 },
      wantedBytes: 2 ** 28,
      freedBytes: 0,
      images: [],
    };
    await harness.run(5 * 60_000);
    expect(harness.cluster.events).toContainEqual(
      expect.stringMatching(
        /^Warning FreeDiskSpaceFailed Node\/n1: Insufficient free disk space on .* \(100% of 1.0 GiB used\)/,
      ),
    );
  });

  it('writes only one status when a pod starts quickly', async () => {
    harness.cluster.takeWrites();
    harness.cluster.add(harness.pod('web'));
    await harness.run(1000);
    expect(harness.cluster.takeWrites().filter((write) => write.includes('pods'))).toEqual([
      'patch pods/status default/web',
    ]);
  });

  it('stops a deleted pod, then deletes it from the API and cleans up', async () => {
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    harness.runtime.takeCalls();
    await harness.cluster.client.delete(resources.pods, { namespace: 'default', name: 'web' });
    await harness.run(100);
    await harness.run(2000);
    expect(harness.cluster.get(resources.pods, 'default/web')).toBeUndefined();
    expect(harness.runtime.takeCalls()).toEqual([
      'stop main 30s',
      'stop-sandbox s1',
      'remove main',
      'remove-sandbox s1',
    ]);
    expect(harness.cluster.events.at(-1)).toBe('Normal Killing Pod/web: Stopping container main');
  });

  it('stops while the API is unavailable and the status of an ended pod is not written', async () => {
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    await harness.cluster.client.delete(resources.pods, { namespace: 'default', name: 'web' });
    for (let call = 0; call < 100; call++) {
      harness.cluster.failNext('patch', resources.pods, apiError(503, 'ServiceUnavailable'));
    }
    await harness.run(5_000);
    let isStopped = false;
    void harness.agent?.stop().then(() => (isStopped = true));
    await harness.run(1_000);
    expect(isStopped).toBe(true);
    // Another agent can still report how it ended.
    expect(harness.cluster.get(resources.pods, 'default/web')).toBeDefined();
  });

  describe('when the machine shuts down', () => {
    const periods = { totalMs: 20_000, criticalPodsMs: 5000 };
    const shutDown = async (): Promise<{ isOver: boolean }> => {
      const progress = { isOver: false };
      void harness.agent!.shutDown(periods).then(() => (progress.isOver = true));
      await harness.run(100);
      return progress;
    };

    it('ends ordinary pods, then critical ones, and reports why', async () => {
      harness.cluster.add(harness.pod('web'));
      harness.cluster.add(harness.pod('dns', ({ spec }) => (spec!.priority = 2_000_000_000)));
      await harness.run(100);
      harness.runtime.takeCalls();
      expect(await shutDown()).toEqual({ isOver: true });
      expect(harness.runtime.takeCalls().filter((call) => call.startsWith('stop main'))).toEqual([
        'stop main 15s',
        'stop main 5s',
      ]);
      for (const name of ['web', 'dns']) {
        const message = 'Pod was terminated in response to imminent node shutdown.';
        expect(harness.status(name)).toMatchObject({ phase: 'Failed', reason: 'Terminated', message });
        expect(harness.status(name).conditions).toContainEqual(
          expect.objectContaining({ type: 'DisruptionTarget', reason: 'TerminationByKubelet', message }),
        );
      }
      const ready = harness.cluster
        .get(resources.nodes, 'n1')
        ?.status?.conditions?.find(({ type }) => type === 'Ready');
      expect(ready).toMatchObject({ status: 'False', message: 'node is shutting down' });
      expect(harness.cluster.events).toContain('Normal NodeShutdown Node/n1: Shutdown manager detected shutdown event');
    });

    it('does not wait longer than the grace period', async () => {
      harness.runtime.stubborn.add('main');
      harness.cluster.add(harness.pod('web'));
      await harness.run(100);
      const progress = await shutDown();
      await harness.run(14_800);
      expect(progress.isOver).toBe(false);
      await harness.run(200);
      expect(progress.isOver).toBe(true);
    });

    it('rejects new pods', async () => {
      await shutDown();
      harness.cluster.add(harness.pod('late'));
      await harness.run(100);
      const message = 'Pod was rejected: Pod was rejected as the node is shutting down.';
      expect(harness.status('late')).toMatchObject({ phase: 'Failed', reason: 'NodeShutdown', message });
    });
  });

  it('reports Ready again after the node controller has marked the node Unknown', async () => {
    const ready = (): unknown =>
      harness.cluster.get(resources.nodes, 'n1')?.status?.conditions?.find(({ type }) => type === 'Ready')?.status;
    expect(ready()).toBe('True');
    harness.cluster.edit(resources.nodes, 'n1', (node) => {
      for (const condition of node.status?.conditions ?? []) condition.status = 'Unknown';
    });
    await harness.run(12_000);
    expect(ready()).toBe('True');
    harness.cluster.takeWrites();
    await harness.run(30_000);
    expect(harness.cluster.takeWrites().filter((write) => write.includes('nodes'))).toEqual([]);
  });

  it('restores its port at once if another client overwrites the status of the node', async () => {
    await harness.stop();
    harness = await new AgentHarness().start({ announcedPort: 10251 });
    // As upstream's tests do when they add a resource to a node.
    harness.cluster.edit(resources.nodes, 'n1', ({ status }) => {
      status!.daemonEndpoints = { kubeletEndpoint: { Port: 0 } };
    });
    await harness.run(0);
    const { status } = harness.cluster.get(resources.nodes, 'n1') ?? {};
    expect(status?.daemonEndpoints?.kubeletEndpoint?.Port).toBe(10251);
  });

  it('removes the files of former pods, although the CSI driver of one is missing', async () => {
    const dataDir = await fs.mkdtemp(path.join(os.tmpdir(), 'agent-'));
    const pods = path.join(dataDir, 'nodes/n1/pods');
    const volume = path.join(pods, 'a/volumes/kubernetes.io~csi/pv');
    await fs.mkdir(volume, { recursive: true });
    const data = { driverName: 'gone.example.com', volumeHandle: 'disk-1', volumeLifecycleMode: 'Persistent' };
    await fs.writeFile(path.join(volume, 'vol_data.json'), JSON.stringify(data));
    await fs.mkdir(path.join(pods, 'b'));
    const other = await new AgentHarness().start({ dataDir, usesHostFilesystem: true });
    while ((await fs.readdir(pods)).length !== 1) await other.run(10);
    expect(await fs.readdir(pods)).toEqual(['a']);
    await other.stop();
    await fs.rm(dataDir, { recursive: true });
  });

  it('restarts crashed containers with increasing delays', async () => {
    harness.cluster.add(harness.pod('web'));
    await harness.run(100);
    harness.runtime.exit('main', 1);
    await harness.run(100);
    expect(harness.status('web').containerStatuses?.[0]).toMatchObject({
      restartCount: 1,
      lastState: { terminated: { exitCode: 1, reason: 'Error' } },
    });
    harness.runtime.exit('main', 1);
    await harness.run(100);
    const waiting = harness.status('web').containerStatuses?.[0];
    expect(waiting?.state?.waiting).toEqual({
      reason: 'CrashLoopBackOff',
      message: 'back-off 10s restarting failed container=main pod=web_default(uid-web)',
    });
    expect(harness.status('web').phase).toBe('Running');
    await harness.run(10_000);
    expect(harness.runtime.running('main')?.attempt).toBe(2);
    harness.runtime.exit('main', 1);
    await harness.run(15_000);
    expect(harness.runtime.running('main')).toBeUndefined();
    await harness.run(6000);
    expect(harness.runtime.running('main')?.attempt).toBe(3);
  });
});
