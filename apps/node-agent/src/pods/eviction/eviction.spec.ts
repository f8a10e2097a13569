import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { resources } from '#api';
import { exists } from '#host';
import { type NodeAgentConfig } from '../../config';
import { AgentHarness } from '../../testing/agent-harness';

describe('an agent whose disk is below its threshold', () => {
  let harness: AgentHarness;
  let config: Partial<NodeAgentConfig>;
  let dataDir: string;
  beforeEach(async () => {
    dataDir = await fs.mkdtemp(path.join(os.tmpdir(), 'eviction-'));
    const thresholds = [{ signal: 'nodefs.available', amount: { percent: 100 }, gracePeriodMs: 0 }] as const;
    const eviction = { thresholds, maxPodGraceSeconds: 0, transitionMs: 300_000 };
    config = { dataDir, usesHostFilesystem: true, eviction };
    harness = await new AgentHarness().start(config);
  });
  afterEach(async () => {
    await harness.stop();
    await fs.rm(dataDir, { recursive: true });
  });

  /** @param stepMs 0 lets file operations end without letting time pass */
  async function until(stepMs: number, isTrue: () => boolean | Promise<boolean>): Promise<void> {
    while (!(await isTrue())) await harness.run(stepMs);
  }
  const hasStarted = (): boolean => harness.cluster.events.some((event) => event.startsWith('Normal Started'));
  const hasNoContainers = async (): Promise<boolean> => (await harness.runtime.listSandboxes()).length === 0;

  it('evicts a pod, removes its containers and volumes, reports DiskPressure and rejects new pods', async () => {
    harness.cluster.add(
      harness.pod('web', ({ spec }) => {
        spec!.volumes = [{ name: 'scratch', emptyDir: {} }];
        spec!.containers[0]!.volumeMounts = [{ name: 'scratch', mountPath: '/scratch' }];
      }),
    );
    await until(0, hasStarted);
    const volumes = path.join(dataDir, 'nodes/n1/pods/uid-web/volumes');
    expect(await exists(volumes)).toBe(true);
    await fs.writeFile(path.join(volumes, 'kubernetes.io~empty-dir/scratch/large'), Buffer.alloc(65 * 2 ** 20, 1));
    await until(100, async () => harness.status('web').phase === 'Failed' && (await hasNoContainers()));
    expect(await exists(volumes)).toBe(false);
    expect(harness.status('web')).toMatchObject({
      reason: 'Evicted',
      message: expect.stringContaining('The node was low on resource: ephemeral-storage.') as string,
      conditions: expect.arrayContaining([expect.objectContaining({ type: 'DisruptionTarget' })]) as object,
    });
    expect(harness.cluster.get(resources.nodes, 'n1')?.status?.conditions).toContainEqual(
      expect.objectContaining({ type: 'DiskPressure', status: 'True', reason: 'KubeletHasDiskPressure' }),
    );
    expect(harness.cluster.events).toContain(
      'Normal NodeHasDiskPressure Node/n1: Node n1 status is now: NodeHasDiskPressure',
    );
    harness.cluster.add(harness.pod('late'));
    await until(10, () => harness.status('late').phase === 'Failed');
    expect(harness.status('late').message).toBe('Pod was rejected: The node had condition: [DiskPressure]. ');
  });

  it('removes the containers of a completed pod and keeps its status, also after a restart', async () => {
    // Critical, so that it is not evicted before it has completed.
    harness.cluster.add(
      harness.pod('job', ({ spec }) => Object.assign(spec!, { restartPolicy: 'Never', priority: 2e9 })),
    );
    await until(0, hasStarted);
    harness.runtime.exit('main', 0);
    await until(10, () => harness.status('job').phase === 'Succeeded');
    await until(100, hasNoContainers);
    await harness.agent?.stop();
    await harness.start(config);
    await harness.run(1000);
    expect(harness.status('job').containerStatuses?.[0]?.state?.terminated?.exitCode).toBe(0);
  });
});
