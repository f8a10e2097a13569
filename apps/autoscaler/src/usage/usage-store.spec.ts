import { type ContainerUsage, type Usage } from '#bus/usage';
import { UsageStore } from './usage-store';

const second = 1_000_000_000;
const start = Date.parse('2026-01-01T00:00:00Z');

/** @param at seconds after `start` @param cpu seconds of CPU time */
function usage(at: number, cpu: number, startedAt = -3600): Usage {
  return {
    time: start + at * 1000,
    startTime: start + startedAt * 1000,
    cpuNanoseconds: cpu * second,
    workingSetBytes: 1 << 20,
  };
}

function container(container: string, measured: Usage, pod = 'web', podUid = '1'): ContainerUsage {
  return { namespace: 'default', pod, podUid, container, ...measured };
}

const web = { namespace: 'default', name: 'web', uid: '1', node: 'a' };

describe('the usage of nodes', () => {
  const node = (...measured: readonly Usage[]) => {
    const store = new UsageStore();
    for (const machine of measured) store.add({ node: 'a', machine, containers: [] }, 0);
    return store.node('a', 0);
  };

  it('is the average since the former report', () => {
    expect(node(usage(0, 100))).toBeUndefined();
    expect(node(usage(0, 100), usage(15, 103), usage(25, 108))).toEqual({
      time: start + 25_000,
      windowMs: 10_000,
      cpuNanocores: second / 2,
      memoryBytes: 1 << 20,
    });
  });

  it('does not change with repeated reports', () => {
    expect(node(usage(0, 100), usage(15, 103), usage(15, 103))).toMatchObject({ windowMs: 15_000 });
  });

  it('uses a late report that is newer than the former one', () => {
    expect(node(usage(0, 100), usage(15, 103), usage(10, 101))).toMatchObject({ windowMs: 10_000 });
    expect(node(usage(0, 100), usage(15, 103), usage(-5, 99))).toBeUndefined();
  });

  it('begins anew when the counter decreases, as after a restart of the machine', () => {
    expect(node(usage(0, 100), usage(15, 2, 5))).toBeUndefined();
    expect(node(usage(0, 100), usage(15, 2, 5), usage(30, 5, 5))).toMatchObject({ cpuNanocores: second / 5 });
  });

  it('is forgotten when a node is silent, whatever its clock says', () => {
    const store = new UsageStore();
    store.add({ node: 'a', machine: usage(0, 1), containers: [] }, 0);
    store.add({ node: 'a', machine: usage(15, 2), containers: [] }, 15_000);
    expect(store.node('a', 50_000)).toBeDefined();
    expect(store.node('a', 60_000)).toBeUndefined();
    store.add({ node: 'a', machine: usage(60, 3), containers: [] }, 60_000);
    expect(store.node('a', 60_000)).toBeUndefined();
  });
});

describe('the usage of pods', () => {
  const pod = (...reports: readonly (readonly ContainerUsage[])[]) => {
    const store = new UsageStore();
    for (const containers of reports) store.add({ node: 'a', machine: usage(0, 1), containers }, 0);
    return store.pod(web, 0);
  };

  it('has all containers, and the interval of the one that was measured first', () => {
    const found = pod(
      [container('main', usage(0, 1)), container('proxy', usage(1, 1))],
      [container('main', usage(15, 4)), container('proxy', usage(14, 1))],
    );
    expect(found).toMatchObject({ time: start + 14_000, windowMs: 13_000 });
    expect(found?.containers.map(({ name, cpuNanocores }) => [name, cpuNanocores])).toEqual([
      ['main', second / 5],
      ['proxy', 0],
    ]);
  });

  it('is missing until each container was measured twice since its start', () => {
    const main = (at: number): ContainerUsage => container('main', usage(at, at + 1));
    expect(pod([main(0)])).toBeUndefined();
    expect(pod([main(0)], [main(15), container('new', usage(15, 1, 8))])).toBeUndefined();
    // Restarted between the reports.
    expect(pod([main(0)], [container('main', usage(15, 1, 9))])).toBeUndefined();
  });

  it('counts from the start of a container that is at least ten seconds old at its first report', () => {
    expect(pod([container('main', usage(0, 3, -12))])).toMatchObject({
      windowMs: 12_000,
      containers: [{ cpuNanocores: second / 4 }],
    });
    expect(pod([container('main', usage(0, 3, -9))])).toBeUndefined();
    expect(pod([container('main', usage(0, 3, -15))])).toBeUndefined();
  });

  it('is missing if a container has no usage yet', () => {
    const idle = container('idle', usage(0, 0, -12));
    expect(pod([container('main', usage(0, 3, -12)), idle])).toBeUndefined();
  });

  it('is not the usage of a former pod with the same name', () => {
    expect(pod([container('main', usage(0, 3, -12), 'web', 'former')])).toBeUndefined();
  });
});
