import { type Pod } from '#api';
import { type PodUsage } from '../usage/usage-store';
import { ContainerHistory } from './container-history';
import { recommendationFor } from './recommendation';
import { recommendedRequests } from './recommended-requests';
import { UsageHistory } from './usage-history';
import { workloadOf } from '#pods';

const start = Date.parse('2026-01-01T00:00:00Z');
const minute = 60_000;
const day = 24 * 60 * minute;
const mebibyte = 2 ** 20;

const lifetime = (uid: string) => ({ uid, from: 0, until: Infinity });

/** A container that was measured every minute. */
function steady(minutes: number, cpuCores: number, memoryBytes: number): ContainerHistory {
  const history = new ContainerHistory();
  for (let i = 0; i <= minutes; i++) {
    history.add('pod', { time: start + i * minute, cpuCores, memoryBytes, requestedCores: 0 });
  }
  return history;
}

function pod(name: string, owner?: { kind: string; name: string }, labels: Record<string, string> = {}): Pod {
  const ownerReferences = owner && [{ apiVersion: 'apps/v1', uid: '1', controller: true, ...owner }];
  return {
    metadata: { namespace: 'default', name, uid: name, labels, ownerReferences },
    spec: { containers: [{ name: 'web', resources: { requests: { cpu: '100m', memory: '128Mi' } } }] },
  };
}

const usage = (time: number, cpuNanocores = 2e8, memoryBytes = 400 * mebibyte): PodUsage => ({
  time,
  windowMs: 15_000,
  containers: [{ name: 'web', time, windowMs: 15_000, cpuNanocores, memoryBytes }],
});

describe('recommended requests', () => {
  it('are the usage with a safety margin, within the precision of a histogram', () => {
    const { target } = recommendedRequests(steady(day / minute, 0.5, 1000 * mebibyte), 1);
    expect(target.cpuCores / (0.5 * 1.15)).toBeCloseTo(1.025, 1);
    expect(target.memoryBytes / (1000 * mebibyte * 1.15)).toBeCloseTo(1.025, 1);
  });

  it('have bounds that approach the target with time', () => {
    const [short, long] = [steady(60, 1, 1e9), steady(7 * (day / minute), 1, 1e9)].map((history) => {
      const { lowerBound, target, upperBound } = recommendedRequests(history, 1);
      return [lowerBound.cpuCores / target.cpuCores, upperBound.cpuCores / target.cpuCores];
    });
    expect(short?.[0]).toBeCloseTo(0.953, 2);
    expect(short?.[1]).toBeCloseTo(25, 0);
    expect(long?.[0]).toBeCloseTo(1, 2);
    expect(long?.[1]).toBeCloseTo(1 + 1 / 7, 2);
  });

  it('are at least 25m and 250Mi for a pod', () => {
    expect(recommendedRequests(steady(10, 0, 0), 2).target).toEqual({ cpuCores: 0.0125, memoryBytes: 125 * mebibyte });
  });

  it('use the highest memory of each pod and day', () => {
    const history = steady(60, 0.1, 300 * mebibyte);
    history.add('pod', { time: start + 2 * 60 * minute, cpuCores: 0, memoryBytes: 900 * mebibyte, requestedCores: 0 });
    expect(history.memory.percentile(0.01)).toBeGreaterThan(900 * mebibyte);
  });

  it('have more memory after a container was killed for lack of it', () => {
    const history = steady(60, 0.1, 300 * mebibyte);
    history.killedForMemory('pod', 1000 * mebibyte, start + 61 * minute);
    expect(history.memory.percentile(0.9)).toBeGreaterThan(1200 * mebibyte);
  });
});

describe('the workload of a pod', () => {
  it.each([
    [pod('one'), 'Pod one'],
    [pod('web-1', { kind: 'ReplicaSet', name: 'web-77f6' }, { 'pod-template-hash': '77f6' }), 'Deployment web'],
    [pod('web-1', { kind: 'ReplicaSet', name: 'web' }), 'ReplicaSet web'],
    [pod('db-0', { kind: 'StatefulSet', name: 'db' }), 'StatefulSet db'],
    [pod('a', { kind: 'Job', name: 'backup-29384720' }), 'CronJob backup'],
    [pod('a', { kind: 'Job', name: 'migrate-1' }), 'Job migrate-1'],
  ])('%# is its topmost controller', (one, expected) => {
    const { kind, name } = workloadOf(one);
    expect(`${kind} ${name}`).toBe(expected);
  });
});

describe('the history of workloads', () => {
  it('combines all pods of a workload, also former ones', () => {
    const history = new UsageHistory(() => [lifetime('only')]);
    const set = { kind: 'StatefulSet', name: 'db' };
    history.observe([pod('db-0', set), pod('db-1', set)], () => usage(start), 0);
    history.observe([pod('db-1', set)], () => usage(start + minute), minute);
    history.observe([], () => undefined, 2 * minute);
    expect(history.list('other')).toEqual([]);
    expect(history.list().map(recommendationFor)).toMatchObject([
      {
        metadata: { name: 'statefulset-db', namespace: 'default' },
        observed: { from: '2026-01-01T00:00:00Z', to: '2026-01-01T00:01:00Z', samples: 3 },
        containerRecommendations: [
          {
            containerName: 'web',
            requests: { cpu: '100m', memory: '128Mi' },
            usage: { cpu: '200m' },
            minAllowed: { cpu: '25m', memory: '250Mi' },
            target: { cpu: expect.stringMatching(/^2\d\dm$/) },
          },
        ],
      },
    ]);
  });

  it('counts the same measurement once', () => {
    const history = new UsageHistory(() => [lifetime('only')]);
    for (const now of [0, 1]) history.observe([pod('one')], () => usage(start), now);
    expect(history.list().map(recommendationFor)).toMatchObject([{ observed: { samples: 1 } }]);
  });

  it('counts each container that was killed for lack of memory once', () => {
    const history = new UsageHistory(() => [lifetime('only')]);
    const terminated = { reason: 'OOMKilled', containerID: 'x', exitCode: 137, finishedAt: '2026-01-01T00:00:30Z' };
    const killed = {
      ...pod('one'),
      status: { containerStatuses: [{ name: 'web', lastState: { terminated } }] },
    } as unknown as Pod;
    history.observe([killed], () => usage(start), 0);
    const memory = (): number | undefined => history.list()[0]?.containers.get('web')?.memory.percentile(0.9);
    const first = memory();
    expect(first).toBeGreaterThan(500 * mebibyte);
    history.observe([killed], () => usage(start + minute), minute);
    expect(memory()).toBe(first);
  });

  it('forgets workloads without pods after eight days, and the oldest of more than a thousand', () => {
    const history = new UsageHistory(() => [lifetime('only')]);
    for (let i = 0; i < 1100; i++) history.observe([pod(`job-${i}`)], () => usage(start + i), i);
    expect(history.list()).toHaveLength(1001);
    history.observe([pod('last')], () => usage(start), 9 * day);
    expect(history.list().map(({ workload }) => workload.name)).toEqual(['last']);
  });
});

it("keeps the usage of a namespace's incarnations apart, and continues it after a restore", () => {
  let uids = ['shop'];
  const history = new UsageHistory(() => uids.map(lifetime));
  const samples = (namespace?: string) =>
    history.list(namespace).map((one) => [one.workload.name, recommendationFor(one).observed.samples]);
  for (const time of [0, minute]) history.observe([pod('web'), pod('db')], () => usage(start + time), time);
  uids = ['blog'];
  expect(samples('default')).toEqual([]);
  history.observe([pod('web')], () => usage(start + 2 * minute), 2 * minute);
  expect(samples('default')).toEqual([['web', 1]]);
  expect(Object.fromEntries(samples())).toEqual({ web: 1, db: 2 });
  uids = ['restored', 'shop'];
  history.observe([pod('web')], () => usage(start + 3 * minute), 3 * minute);
  expect(Object.fromEntries(samples('default'))).toEqual({ web: 3, db: 2 });
});
