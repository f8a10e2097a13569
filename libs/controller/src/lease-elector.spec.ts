import { resources } from '#api';
import { silentLogger } from '#telemetry';
import { FakeClock, FakeCluster, apiError, settle } from '#testing';
import { ElectionGroup, leaseElector } from '../index';

const lease = { namespace: 'kube-system', name: 'scheduler' };

/** A replica that logs when it starts and stops leading. */
function replica(
  cluster: FakeCluster,
  identity: string,
  log: string[],
  clock: FakeClock = cluster.clock,
  isAlone = () => false,
) {
  const elector = leaseElector({
    client: cluster.client,
    lease,
    identity,
    clock,
    isAlone,
    random: () => 0,
    logger: silentLogger(),
  });
  const running = elector.run(async (signal) => {
    log.push(`${identity} leads`);
    await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
    log.push(`${identity} stops`);
  });
  return { elector, running };
}

const holder = (cluster: FakeCluster) => cluster.get(resources.leases, 'kube-system/scheduler')?.spec;

describe('leaseElector', () => {
  it('elects one leader, and the next one as soon as the first stops', async () => {
    const cluster = new FakeCluster();
    const log: string[] = [];
    const a = replica(cluster, 'a', log);
    await settle();
    const b = replica(cluster, 'b', log);
    await cluster.clock.advance(60_000);
    expect(log).toEqual(['a leads']);
    expect(holder(cluster)).toMatchObject({ holderIdentity: 'a', leaseDurationSeconds: 15, leaseTransitions: 0 });
    await a.elector.stop();
    expect(holder(cluster)?.holderIdentity).toBe('');
    await cluster.clock.advance(2500);
    expect(log).toEqual(['a leads', 'a stops', 'b leads']);
    expect(holder(cluster)).toMatchObject({ holderIdentity: 'b', leaseTransitions: 1 });
    await b.elector.stop();
    await Promise.all([a.running, b.running]);
    expect(cluster.clock.pending).toBe(0);
  });

  it('stops a leader that cannot renew before another one starts', async () => {
    const cluster = new FakeCluster();
    const [clockA, clockB] = [new FakeClock(), new FakeClock()];
    const log: string[] = [];
    const a = replica(cluster, 'a', log, clockA);
    await settle();
    const b = replica(cluster, 'b', log, clockB);
    const tick = async (): Promise<void> => {
      await clockA.advance(2000);
      await clockB.advance(2000);
    };
    await tick();
    // While a leads, the API is unreachable for both: b can take over only after the lease has expired.
    const get = cluster.client.get.bind(cluster.client);
    jest
      .spyOn(cluster.client, 'get')
      .mockImplementation((resource, key) =>
        log.at(-1) === 'a leads' ? Promise.reject(apiError(504, 'Timeout')) : get(resource, key),
      );
    const update = cluster.client.update.bind(cluster.client);
    jest
      .spyOn(cluster.client, 'update')
      .mockImplementation((resource, object) =>
        log.at(-1) === 'a leads' ? Promise.reject(apiError(504, 'Timeout')) : update(resource, object),
      );
    for (let i = 0; i < 10 && log.length < 3; i++) await tick();
    expect(log.slice(0, 2)).toEqual(['a leads', 'a stops']);
    expect(log).toHaveLength(3);
    await Promise.all([a.elector.stop(), b.elector.stop()]);
  });

  it('takes over from a dead replica once the lease has expired on its own clock', async () => {
    const cluster = new FakeCluster();
    cluster.add({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { ...lease },
      // The dead replica's clock was ten years ahead, which must not matter.
      ...{ spec: { holderIdentity: 'dead', leaseDurationSeconds: 15, renewTime: '2036-01-01T00:00:00.000000Z' } },
    });
    const log: string[] = [];
    const a = replica(cluster, 'a', log);
    await cluster.clock.advance(14_000);
    expect(log).toEqual([]);
    cluster.clock.jump(3_600_000);
    await settle();
    expect(log).toEqual([]);
    await cluster.clock.advance(1000);
    expect(log).toEqual(['a leads']);
    await a.elector.stop();
  });

  it('renews without reading, and less often while it is alone, but before the lease expires', async () => {
    const cluster = new FakeCluster();
    const log: string[] = [];
    let isAlone = false;
    const a = replica(cluster, 'a', log, cluster.clock, () => isAlone);
    await settle();
    const [get, update] = [jest.spyOn(cluster.client, 'get'), jest.spyOn(cluster.client, 'update')];
    await cluster.clock.advance(79_000);
    expect([get.mock.calls.length, update.mock.calls.length]).toEqual([0, 39]);
    isAlone = true;
    const b = replica(cluster, 'b', log);
    await cluster.clock.advance(80_000);
    expect(update).toHaveBeenCalledTimes(49);
    // Three attempts fail, which is within the deadline if the skipped periods do not count.
    update.mockRejectedValue(apiError(504, 'Timeout'));
    await cluster.clock.advance(6000);
    update.mockRestore();
    await cluster.clock.advance(20_000);
    expect(log).toEqual(['a leads']);
    await Promise.all([a.elector.stop(), b.elector.stop()]);
  });

  it('keeps leading when somebody labels the lease', async () => {
    const cluster = new FakeCluster();
    const log: string[] = [];
    const a = replica(cluster, 'a', log);
    await settle();
    cluster.edit(resources.leases, 'kube-system/scheduler', (object) => (object.metadata!.labels = { a: 'b' }));
    await cluster.clock.advance(30_000);
    expect(log).toEqual(['a leads']);
    await a.elector.stop();
  });

  it('stops leading when another replica holds the lease', async () => {
    const cluster = new FakeCluster();
    const log: string[] = [];
    const a = replica(cluster, 'a', log);
    await settle();
    cluster.edit(resources.leases, 'kube-system/scheduler', (object) => (object.spec!.holderIdentity = 'thief'));
    await cluster.clock.advance(2000);
    expect(log).toEqual(['a leads', 'a stops']);
    await a.elector.stop();
    expect(holder(cluster)?.holderIdentity).toBe('thief');
  });

  it('has a new fence for each term, and keeps the last one after the term has ended', async () => {
    const cluster = new FakeCluster();
    const log: string[] = [];
    const a = replica(cluster, 'a', log);
    expect(a.elector.fence?.()).toBeUndefined();
    await settle();
    expect(a.elector.fence?.()).toEqual({ lease, holder: 'a', transitions: 0 });
    cluster.edit(resources.leases, 'kube-system/scheduler', (object) => {
      object.spec = { ...object.spec, holderIdentity: 'thief', leaseTransitions: 1 };
    });
    await cluster.clock.advance(4000);
    expect(log).toEqual(['a leads', 'a stops']);
    expect(a.elector.fence?.()).toEqual({ lease, holder: 'a', transitions: 0 });
    await cluster.clock.advance(20_000);
    expect(log.at(-1)).toBe('a leads');
    expect(a.elector.fence?.()).toEqual({ lease, holder: 'a', transitions: 2 });
    await a.elector.stop();
  });

  it('passes the revision at which the term began to the leader', async () => {
    const cluster = new FakeCluster();
    const { client, clock } = cluster;
    const options = { client, lease, identity: 'a', clock, random: () => 0, logger: silentLogger() };
    const elector = leaseElector(options);
    let since = -1;
    void elector.run((signal, revision) => {
      since = revision;
      return new Promise((resolve) => signal.addEventListener('abort', () => resolve()));
    });
    await settle();
    expect(since).toBe(Number(cluster.get(resources.leases, 'kube-system/scheduler')?.metadata?.resourceVersion));
    expect(since).toBeGreaterThan(0);
    await elector.stop();
  });
});

describe('in an ElectionGroup', () => {
  /** A process with several controllers. `leading` has the names of those that lead. */
  function startGroup(cluster: FakeCluster, identity: string, names: string[]) {
    const network = { isUp: true, requests: 0 };
    const client = new Proxy(cluster.client, {
      get:
        (target, method: 'get') =>
        (...args: Parameters<typeof target.get>) => {
          network.requests++;
          return network.isUp ? target[method](...args) : Promise.reject(apiError(504, 'Timeout'));
        },
    });
    const options = { client, identity, clock: cluster.clock, random: () => 0, logger: silentLogger() };
    const group = new ElectionGroup(leaseElector({ ...options, lease: { ...lease, name: 'shared' } }));
    const leading = new Set<string>();
    const electors = names.map((name) => {
      const elector = leaseElector({ ...options, lease: { ...lease, name }, group });
      void elector.run(async (signal) => {
        leading.add(name);
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
        leading.delete(name);
      });
      return elector;
    });
    const stop = () => Promise.all(electors.map((one) => one.stop())).then(() => group.stop());
    return { network, leading, stop, write: () => electors[0]!.fence!() };
  }

  it.each([1, 20])('sends one request a period from each idle process with %i controllers', async (count) => {
    const cluster = new FakeCluster();
    const names = Array.from({ length: count }, (_, index) => `controller-${index}`);
    const both = ['a', 'b'].map((identity) => startGroup(cluster, identity, names));
    await settle();
    for (const { network } of both) network.requests = 0;
    await cluster.clock.advance(60_000);
    expect(both.map(({ leading, network }) => [leading.size, network.requests])).toEqual([
      [count, 30],
      [0, 30],
    ]);
    await Promise.all(both.map(({ stop }) => stop()));
    expect(cluster.clock.pending).toBe(0);
  });

  it('stops all controllers of a process that is cut off, and starts those of another when one Lease has expired', async () => {
    const cluster = new FakeCluster();
    const a = startGroup(cluster, 'a', ['scheduler', 'jobs']);
    await settle();
    const b = startGroup(cluster, 'b', ['scheduler', 'jobs']);
    for (const [lost, next] of [
      [a, b],
      [b, a],
    ] as const) {
      await cluster.clock.advance(30_000);
      lost.network.isUp = false;
      await cluster.clock.advance(12_000);
      expect([lost.leading.size, next.leading.size]).toEqual([0, 0]);
      await cluster.clock.advance(4000);
      expect(next.leading.size).toBe(2);
      expect(next.write()!.transitions).toBe(lost.write()!.transitions + 1);
      lost.network.isUp = true;
    }
  });

  it('starts a new term at its next write if another replica has led and stopped unnoticed', async () => {
    const cluster = new FakeCluster();
    const a = startGroup(cluster, 'a', ['scheduler']);
    await settle();
    const old = replica(cluster, 'old', []);
    await cluster.clock.advance(20_000);
    await old.elector.stop();
    expect(a.write()!.transitions).toBe(0);
    await settle();
    const { holderIdentity, leaseTransitions } = holder(cluster)!;
    expect(a.write()).toMatchObject({ holder: holderIdentity, transitions: leaseTransitions });
  });

  it('gives way to a replica outside the group, and takes over when that stops', async () => {
    const cluster = new FakeCluster();
    const a = startGroup(cluster, 'a', ['scheduler']);
    await settle();
    const old = replica(cluster, 'old', []);
    await cluster.clock.advance(20_000);
    expect(a.write()!.holder).not.toBe(holder(cluster)!.holderIdentity);
    await cluster.clock.advance(2000);
    expect(a.leading.size).toBe(0);
    await cluster.clock.advance(60_000);
    expect(holder(cluster)).toMatchObject({ holderIdentity: 'old', leaseTransitions: 1 });
    await old.elector.stop();
    await cluster.clock.advance(2000);
    expect(a.leading.size).toBe(1);
  });
});
