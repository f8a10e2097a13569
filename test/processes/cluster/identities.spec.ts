/** @needs any-runtime nats */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { type StatefulSet } from '#api';
import { type DeepReadonly } from '#machinery';
import { Random } from '#testing';
import { eventually } from '../../tools/eventually';
import { NestorCluster } from '../../tools/nestor';
import { isLong, onlyInLongRun, podRuntime, seed } from '../../tools/run-settings';
import { electedApps, ProcessCluster } from './process-cluster';

const largest = 3;

/**
 * Continues the numbers in a file on the volume, and adds its pod's UID to each. If two pods of one identity ran at the same time, their lines would
 * alternate; if data were lost, numbers would be missing.
 */
const writer = `
  const { appendFileSync, existsSync, readFileSync } = require('node:fs');
  const file = '/data/log';
  let n = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\\n').length : 0;
  setInterval(() => appendFileSync(file, ++n + ' ' + process.env.POD_UID + '\\n'), 20);
  process.on('SIGTERM', () => setTimeout(() => process.exit(0), 200));`;

const labels = { app: 'writer' };
const set: DeepReadonly<StatefulSet> = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'writer' },
  spec: {
    serviceName: 'writer',
    replicas: largest,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: {
        terminationGracePeriodSeconds: 5,
        containers: [
          {
            name: 'main',
            image: 'nestor.local/node',
            command: ['node', '-e', writer],
            env: [{ name: 'POD_UID', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } }],
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
          },
        ],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
      },
    ],
  },
};

interface Victim {
  /** A directory for files. */
  readonly directory: string;
  kubectl(...args: string[]): Promise<string>;
  /** Kills a part of the cluster with SIGKILL, and resolves with its name when it works again. */
  restart(random: Random): Promise<string>;
}

/** Scales, updates and deletes pods of a StatefulSet while parts of the cluster are killed. Then checks what its pods have written. */
async function runThroughKills({ directory, kubectl, restart }: Victim, kills: number): Promise<void> {
  const random = new Random(seed);
  const file = join(directory, 'set.json');
  writeFileSync(file, JSON.stringify(set));
  await kubectl('create', '-f', file);
  const rolledOut = (): Promise<string> =>
    eventually(() => kubectl('rollout', 'status', 'statefulset/writer', '--timeout=60s'), 60_000);
  await rolledOut();

  const scale = (replicas: number): string[] => ['scale', 'statefulset/writer', `--replicas=${replicas}`];
  const changes = [
    () => scale(random.between(0, largest)),
    () => ['set', 'env', 'statefulset/writer', `CHANGE=${random.next()}`],
    () => ['delete', 'pod', `writer-${random.below(largest)}`, '--wait=false', '--ignore-not-found'],
  ];
  const killed: string[] = [];
  for (let kill = 0; kill < kills; kill++) {
    const change = changes[kill % changes.length]?.() ?? [];
    await eventually(() => kubectl(...change));
    await wait(random.below(1500));
    killed.push(await restart(random));
  }
  await eventually(() => kubectl(...scale(largest)));
  await rolledOut();

  for (let ordinal = 0; ordinal < largest; ordinal++) {
    const log = await kubectl('exec', `writer-${ordinal}`, '--', 'cat', '/data/log');
    const lines = log.trimEnd().split('\n');
    expect(lines.map((line) => Number(line.split(' ')[0]))).toEqual(lines.map((_, index) => index + 1));
    const uids = lines.map((line) => line.split(' ')[1] ?? '');
    const turns = uids.filter((uid, index) => uid !== uids[index - 1]);
    expect(turns).toEqual([...new Set(uids)]);
    process.stdout.write(`writer-${ordinal}: ${lines.length} lines of ${turns.length} pods\n`);
  }
  process.stdout.write(`killed: ${killed.join(', ')}\n`);
}

onlyInLongRun(() => {
  describe('a StatefulSet while processes are killed', () => {
    let cluster: ProcessCluster;
    const controllers = [
      'scheduler',
      'statefulset-controller',
      'volume-controller',
      'resource-controller',
      'node-controller',
    ];
    beforeAll(async () => {
      cluster = await ProcessCluster.start({
        runtime: podRuntime,
        replicas: {
          dns: 0,
          gateway: 1,
          ...Object.fromEntries(electedApps.map((app) => [app, controllers.includes(app) ? 1 : 0])),
        },
        env: {
          ...Object.fromEntries(
            controllers.map((app) => [app, { LEASE_DURATION: '4s', RENEW_DEADLINE: '3s', RETRY_PERIOD: '500ms' }]),
          ),
          // Only one of the agents on this machine manages the service rules.
          'node-agent-1': { SERVICE_PROXY: 'false' },
        },
      });
    });
    afterAll(() => cluster?.stop());

    it('never runs two pods of one identity, and keeps their data', async () => {
      const victims = [...cluster.processes.keys()].filter((name) => name !== 'nats');
      const restart = async (random: Random): Promise<string> => {
        const victim = victims[random.below(victims.length)] ?? '';
        await cluster.restart(victim);
        return victim;
      };
      const kubectl = (...args: string[]): Promise<string> => cluster.kubectl(...args);
      await runThroughKills({ directory: cluster.directory, kubectl, restart }, 20);
    });
  });
});

describe('a StatefulSet while its cluster is killed', () => {
  const cluster = new NestorCluster();
  beforeAll(() => cluster.up());
  afterAll(() => cluster.purge());

  it('never runs two pods of one identity, and keeps their data', async () => {
    const restart = async (): Promise<string> => {
      process.kill(cluster.pid, 'SIGKILL');
      await cluster.up();
      return 'all';
    };
    const kubectl = (...args: string[]): Promise<string> => cluster.kubectl(...args);
    await runThroughKills({ directory: cluster.home, kubectl, restart }, isLong ? 8 : 3);
  });
});
