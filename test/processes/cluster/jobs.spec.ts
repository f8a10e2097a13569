/** @needs nats */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { type Job, type Pod } from '#api';
import { type DeepReadonly } from '#machinery';
import { seededRandom } from '#testing';
import { eventually } from '../../tools/eventually';
import { NestorCluster } from '../../tools/nestor';
import { isLong, onlyInLongRun, seed } from '../../tools/run-settings';
import { electedApps, ProcessCluster } from './process-cluster';

const completions = 60;
const indexKey = 'batch.kubernetes.io/job-completion-index';

/** Each pod has a finalizer that nobody removes, so that at the end all pods can be counted. */
const job: DeepReadonly<Job> = {
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'many' },
  spec: {
    completions,
    parallelism: 8,
    completionMode: 'Indexed',
    // Failures of an index do not delay the others.
    backoffLimitPerIndex: 9,
    // A pod is replaced when it has ended, so that an index never runs twice.
    podReplacementPolicy: 'Failed',
    template: {
      metadata: { finalizers: ['example.com/kept'] },
      spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'image:1', command: ['sleep', '0.5'] }] },
    },
  },
};

interface Victim {
  /** A directory for files. */
  readonly directory: string;
  kubectl(...args: string[]): Promise<string>;
  /** Kills it with SIGKILL, and resolves when it works again. */
  restart(): Promise<void>;
}

/** Runs the Job while the victim is killed at random moments. Then each pod must have counted once. */
async function runThroughKills({ directory, kubectl, restart }: Victim, kills: number): Promise<void> {
  const random = seededRandom(seed);
  const file = join(directory, 'job.json');
  writeFileSync(file, JSON.stringify(job));
  await kubectl('create', '-f', file);
  const get = async <T>(...args: string[]): Promise<T> => JSON.parse(await kubectl('get', ...args, '-o', 'json')) as T;
  for (let kill = 0; kill < kills; kill++) {
    // Spread over the Job, whatever the speed of the machine.
    const progress = (0.9 * completions * (kill + random())) / kills;
    await eventually(async () => {
      expect((await get<Job>('job', 'many')).status?.succeeded ?? 0).toBeGreaterThanOrEqual(Math.floor(progress));
    }, 30_000);
    await wait(random() * 300);
    await restart();
  }
  const { status } = await eventually(async () => {
    const found = await get<Job>('job', 'many');
    expect(found.status?.conditions?.map(({ type }) => type)).toContain('Complete');
    return found;
  }, 60_000);
  const { items: pods } = await get<{ items: Pod[] }>('pods', '-l', 'job-name=many');
  const indexesOf = (phase: string): string[] =>
    pods.filter((pod) => pod.status?.phase === phase).map(({ metadata }) => metadata?.annotations?.[indexKey] ?? '');
  const succeeded = indexesOf('Succeeded');
  expect(succeeded.map(Number).sort((a, b) => a - b)).toEqual(Array.from({ length: completions }, (_, index) => index));
  expect(status).toMatchObject({ succeeded: completions, completedIndexes: `0-${completions - 1}` });
  // A pod that was created without need would not have counted.
  expect(pods).toHaveLength(completions + (status?.failed ?? 0));
  expect(indexesOf('Failed')).toHaveLength(status?.failed ?? 0);
  process.stdout.write(`${kills} kills: ${succeeded.length} pods succeeded, ${status?.failed ?? 0} failed\n`);
}

onlyInLongRun(() => {
  describe('a Job whose controller is killed', () => {
    let cluster: ProcessCluster;
    beforeAll(async () => {
      const needed = ['gateway', 'scheduler', 'resource-controller', 'node-controller'];
      cluster = await ProcessCluster.start({
        agents: 1,
        replicas: {
          dns: 0,
          ...Object.fromEntries(electedApps.map((app) => [app, 0])),
          ...Object.fromEntries(needed.map((app) => [app, 1])),
          'job-controller': 2,
        },
        env: { 'job-controller': { LEASE_DURATION: '2s', RENEW_DEADLINE: '1500ms', RETRY_PERIOD: '300ms' } },
      });
    });
    afterAll(() => cluster?.stop());

    it('counts each pod once, and runs no index twice', async () => {
      const restart = async (): Promise<void> => cluster.restart(await cluster.leaderOf('job-controller'));
      const kubectl = (...args: string[]): Promise<string> => cluster.kubectl(...args);
      await runThroughKills({ directory: cluster.directory, kubectl, restart }, 10);
    });
  });
});

describe('a Job whose cluster is killed', () => {
  const cluster = new NestorCluster({ runtime: 'fake', nodes: 2 });
  beforeAll(() => cluster.up());
  afterAll(() => cluster.purge());

  it('counts each pod once, and runs no index twice', async () => {
    const restart = async (): Promise<void> => {
      process.kill(cluster.pid, 'SIGKILL');
      await cluster.up();
    };
    const kubectl = (...args: string[]): Promise<string> => cluster.kubectl(...args);
    await runThroughKills({ directory: cluster.home, kubectl, restart }, isLong ? 6 : 2);
  });
});
