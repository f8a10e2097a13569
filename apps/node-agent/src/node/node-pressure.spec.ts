import { readSettings } from '#process';
import { silentLogger } from '#telemetry';
import { FakeClock, pod } from '#testing';
import { type PodObject } from '../pod-model/pod-containers';
import { type PodEvictor } from '../pods/eviction/pod-evictor';
import { PressureEvictor } from '../pods/eviction/pressure-evictor';
import { rankForEviction } from '../pods/eviction/ranking';
import { type ResourceMeter } from '../pods/eviction/resource-meter';
import { stub, testConfig } from '../testing/stubs';
import { NodePressure, type Observations } from './node-pressure';
import { evictionPolicyOf, evictionSettings } from './thresholds';

const [Mi, Gi] = [2 ** 20, 2 ** 30];
const policyOf = (env: NodeJS.ProcessEnv = {}) => evictionPolicyOf(readSettings(evictionSettings, env));
const disk = (available: number, capacity = 1000 * Mi): Observations => ({
  'nodefs.available': { available, capacity },
});
const memory = (available: number): Observations => ({ 'memory.available': { available, capacity: 8 * Gi } });

function podWith(name: string, { priority = 0, request = '' } = {}): PodObject {
  return pod(name)
    .with(({ spec }) => {
      spec!.priority = priority;
      if (request !== '') spec!.containers[0]!.resources = { requests: { memory: request } };
    })
    .build();
}

describe('thresholds', () => {
  it.each([
    ['a small disk with 9 % free', {}, disk(90 * Mi), true],
    ['a small disk with 10 % free', {}, disk(100 * Mi), false],
    ['a large disk with 0.1 % free', {}, disk(Gi, 1000 * Gi), false],
    ['a large disk with 500 MiB free', {}, disk(500 * Mi, 1000 * Gi), true],
    ['a configured percentage', { EVICTION_HARD: 'nodefs.available<10%' }, disk(99 * Gi, 1000 * Gi), true],
    ['a default that the setting omits', { EVICTION_HARD: 'nodefs.available<10%' }, memory(0), false],
    ['100 %, which means never', { EVICTION_HARD: 'nodefs.available<100%' }, disk(0), false],
  ])('evicts for %s: %#', (_, env, observations, evicts) => {
    expect(new NodePressure({ eviction: policyOf(env) }).update(observations, 0) !== undefined).toBe(evicts);
  });

  it.each([
    [{ EVICTION_HARD: 'memory<1Gi' }, 'with one of the signals memory.available, nodefs.available'],
    [{ EVICTION_HARD: 'memory.available>1Gi' }, 'EVICTION_HARD has "memory.available>1Gi"'],
    [{ EVICTION_HARD: 'memory.available<1GB' }, 'entries are like memory.available<5%.'],
    [{ EVICTION_MINIMUM_RECLAIM: 'nodefs.available=101%' }, 'EVICTION_MINIMUM_RECLAIM has'],
    [
      { EVICTION_SOFT: 'pid.available<100' },
      'EVICTION_SOFT has pid.available, but EVICTION_SOFT_GRACE_PERIOD does not',
    ],
  ])('rejects %j', (env, message) => {
    expect(() => policyOf(env)).toThrow(message);
  });
});

describe('NodePressure', () => {
  it('reports a soft threshold at once, and evicts when it has been met for its whole grace period', () => {
    const env = { EVICTION_SOFT: 'memory.available<1Gi', EVICTION_SOFT_GRACE_PERIOD: 'memory.available=1m30s' };
    const pressure = new NodePressure({ eviction: policyOf(env) });
    expect(pressure.update(memory(500 * Mi), 0)).toBeUndefined();
    expect(pressure.conditions).toEqual(['MemoryPressure']);
    pressure.update(memory(2 * Gi), 10_000);
    pressure.update(memory(500 * Mi), 20_000);
    expect(pressure.update(memory(500 * Mi), 109_999)).toBeUndefined();
    expect(pressure.update(memory(500 * Mi), 110_000)?.threshold.gracePeriodMs).toBe(90_000);
  });

  it('reclaims the minimum beyond the threshold, and keeps the condition for the transition period', () => {
    const pressure = new NodePressure({ eviction: policyOf({ EVICTION_MINIMUM_RECLAIM: 'nodefs.available=50Mi' }) });
    const evicts = [120, 90, 120, 150].map((free) => pressure.update(disk(free * Mi), 0) !== undefined);
    expect(evicts).toEqual([false, true, true, false]);
    pressure.update(disk(Gi), 299_999);
    expect(pressure.conditions).toEqual(['DiskPressure']);
    pressure.update(disk(Gi), 300_000);
    expect(pressure.conditions).toEqual([]);
  });

  it('rejects BestEffort pods under memory pressure, and all but critical pods under disk pressure', () => {
    const pressure = new NodePressure({ eviction: policyOf() });
    const tolerant = pod('tolerant').with(({ spec }) => (spec!.tolerations = [{ operator: 'Exists' }]));
    const pods = [podWith('a'), tolerant.build(), podWith('c', { request: '1Mi' }), podWith('d', { priority: 2e9 })];
    pressure.update(memory(0), 0);
    expect(pods.map((one) => pressure.admit(one) === undefined)).toEqual([false, true, true, true]);
    pressure.update(disk(0), 0);
    expect(pods.map((one) => pressure.admit(one) === undefined)).toEqual([false, false, false, true]);
    expect(pressure.admit(podWith('a'))?.message).toBe('The node had condition: [MemoryPressure DiskPressure]. ');
  });
});

describe('rankForEviction', () => {
  const consumers = [
    { pod: podWith('within-request', { request: '1Gi', priority: -1 }), used: 900 * Mi },
    { pod: podWith('important', { priority: 10 }), used: 800 * Mi },
    { pod: podWith('slightly-above', { request: '490Mi' }), used: 500 * Mi },
    { pod: podWith('far-above'), used: 100 * Mi },
    { pod: podWith('not-started', { priority: 20 }), used: undefined },
  ].map((consumer) => ({ ...consumer, containers: new Map<string, number>() }));

  it.each([
    ['memory', ['not-started', 'far-above', 'slightly-above', 'important', 'within-request']],
    ['pids', ['within-request', 'slightly-above', 'far-above', 'important', 'not-started']],
  ] as const)('orders pods for %s', (resource, names) => {
    expect(rankForEviction(consumers, resource).map((one) => one.pod.metadata?.name)).toEqual(names);
  });
});

describe('PressureEvictor', () => {
  /**
   * Runs for a minute on a disk of 1000 MiB. Sizes are in MiB.
   * `stoppedClaim` is the data in a PVC whose pods were evicted. A user deletes it after 30 s, while the node measures the PVC.
   */
  async function stepsWith({ free = 0, garbage = 0, stoppedClaim = 0 }): Promise<string[]> {
    const clock = new FakeClock();
    const steps: string[] = [];
    const sizes = new Map([
      [podWith('tiny', { priority: -1 }), 1],
      [podWith('small'), 10],
      [podWith('large'), 30],
      [podWith('critical', { priority: 2e9 }), 500],
    ]);
    const pressure = new NodePressure({ eviction: policyOf() });
    const meter = stub<ResourceMeter>({
      observe: () => Promise.resolve(disk(free * Mi)),
      diskLevels: async () => [{ unit: 'usedBytes', available: free * Mi, threshold: 100 * Mi, margin: 200 * Mi }],
      consumers: (pods) =>
        Promise.resolve(
          pods.map((one) => {
            const used = (sizes.get(one) ?? 0) * Mi;
            return { pod: one, used, containers: new Map([['main', used]]) };
          }),
        ),
    });
    const pods = stub<PodEvictor>({
      discardEndedContainers: () => Promise.reject(new Error('the runtime is down')),
      evict: (victim, _signal, { message }, graceSeconds) => {
        steps.push(`${victim.metadata?.name} in ${graceSeconds} s: ${message}`);
        free += sizes.get(victim) ?? 0;
        sizes.delete(victim);
        return Promise.resolve();
      },
    });
    const collectImages = async () => void ([free, garbage] = [free + garbage, 0]);
    const deletionAt = clock.monotonic() + 30_000;
    const claims = {
      hasStoppedFillers: stoppedClaim > 0,
      running: undefined,
      check: async () => {
        if (!claims.hasStoppedFillers || clock.monotonic() < deletionAt) return;
        free += stoppedClaim;
        claims.hasStoppedFillers = false;
      },
    };
    const evictor = new PressureEvictor(
      testConfig(),
      { collectImages },
      clock,
      silentLogger(),
      stub({ event: () => undefined }),
      stub({ admitted: () => [...sizes.keys()] }),
      pressure,
      stub({ refresh: () => void steps.push(pressure.conditions.join()) }),
      meter,
      pods,
      stub({ makeRoom: () => Promise.resolve() }),
      stub(claims),
      { makeRoom: () => Promise.resolve() },
    );
    evictor.onApplicationBootstrap();
    await clock.advance(60_000);
    await evictor.onModuleDestroy();
    expect(clock.pending).toBe(0);
    return steps;
  }

  it('evicts no pod if removing garbage is enough', async () => {
    expect(await stepsWith({ free: 50, garbage: 50 })).toEqual(['DiskPressure']);
  });

  it.each([
    [60, []],
    [10, ['DiskPressure', '']],
  ])('leaves no pressure when a stopped claim is emptied with %i MiB free', async (free, steps) => {
    expect(await stepsWith({ free, stoppedClaim: 400 })).toEqual(steps);
  });

  it('evicts no more pods than necessary', async () => {
    expect(await stepsWith({ free: 70, garbage: 10 })).toEqual([
      'DiskPressure',
      'large in 1 s: The node was low on resource: ephemeral-storage. Threshold quantity: 100Mi, available: 80Mi. ' +
        'Container main was using 30Mi, request is 0, has larger consumption of ephemeral-storage. ',
    ]);
  });

  it('never evicts a critical pod, or a pod that frees next to nothing', async () => {
    const steps = await stepsWith({ free: 0, garbage: 0 });
    expect(steps.map((step) => step.split(' ')[0])).toEqual(['DiskPressure', 'large', 'small']);
  });
});
