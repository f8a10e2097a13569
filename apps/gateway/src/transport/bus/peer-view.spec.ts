import { resources } from '#api';
import { type Bus, idleSubject, type Message } from '#bus';
import { createBusClient } from '#client';
import { createInformerFactory, ownNodeInformer, peerNodes } from '#controller';
import { systemClock } from '#machinery';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { startGateways } from '../../testing/harness';

describe.each([3, 120])('a worker among %d nodes', (size) => {
  const { nodes } = resources;
  let world: Awaited<ReturnType<typeof start>>;

  async function start() {
    const clock = new FakeClock();
    const set = await startGateways(1, { clock });
    const common = { bus: set.bus, clock: systemClock, random: () => 0.5, logger: silentLogger() };
    const client = createBusClient({ ...common, user: 'admin', userAgent: 'test' });
    const status = { conditions: [{ type: 'Ready', status: 'True' }], images: [{ names: ['large'] }] };
    for (let index = 0; index < size; index++) await client.create(nodes, { metadata: { name: `n${index}` }, status });
    const received: Message[] = [];
    const link = { isDown: false };
    const gaps: (() => void)[] = [];
    const subscribe: Bus['subscribe'] = (subject, handle, options) => {
      if (options?.onGap) gaps.push(options.onGap);
      return set.bus.subscribe(subject, (message) => void (!link.isDown && received.push(message) && handle(message)));
    };
    const replays = jest.fn(client.raw);
    const informers = createInformerFactory({
      ...common,
      clock,
      bus: { subscribe } as Bus,
      client: { ...client, raw: replays },
      projections: [peerNodes],
    });
    const own = ownNodeInformer(informers, 'n0');
    await informers.synced();
    // The last writes of a gateway's start.
    while ((await client.list(resources.flowSchemas)).items.some((one) => !one.status?.conditions?.length))
      await clock.advance(100);
    await clock.advance(7_000);
    received.length = 0;
    replays.mockClear();
    return { clock, set, client, informers, own, received, gaps, link, replays };
  }

  async function patch(name: string, body: object): Promise<number> {
    const options = 'status' in body ? { subresource: 'status' } : {};
    await world.client.patch(nodes, { namespace: '', name }, 'strategic', body, options);
    // A list waits for the cache.
    return Number((await world.client.list(nodes, { limit: 1 })).metadata.resourceVersion);
  }
  const report = (name: string, second: number) =>
    patch(name, { status: { conditions: [{ type: 'Ready', lastHeartbeatTime: `2026-01-01T00:00:0${second}Z` }] } });

  beforeEach(async () => (world = await start()));
  afterEach(async () => {
    await world.informers.stop();
    // The stop waits for timers.
    const ticks = setInterval(() => void world.clock.advance(100), 1);
    await world.set.stop().finally(() => clearInterval(ticks));
  });

  it('gets one message a second while all others report their status', async () => {
    for (const second of [1, 2]) {
      for (let index = 1; index < size; index++) await report(`n${index}`, second);
      await world.clock.advance(1_000);
    }
    const beat = { subject: idleSubject, payload: { events: [], nr: 1 } };
    expect(world.received).toMatchObject([beat, beat]);
    expect(world.replays).not.toHaveBeenCalled();
  });

  it('gets all of its own Node, and of the others only what routes need', async () => {
    const { client, informers, own, received } = world;
    const since = await patch('n1', { metadata: { labels: { team: 'shop' } } });
    expect(received).toEqual([]);
    await report('n2', 1);
    await informers.informer(nodes).waitFor(await patch('n1', { spec: { podCIDR: '10.0.1.0/24' } }));
    const replay = await client.raw({
      method: 'GET',
      path: `/api/v1/nodes?watch=1&view=peers&resourceVersion=${since}`,
    });
    expect(replay).toMatchObject({ events: [{ object: { metadata: { name: 'n1' } } }] });
    for (const sent of [received, replay, await client.list(nodes, { view: 'peers' })]) {
      expect(JSON.stringify(sent)).toContain('10.0.1.0/24');
      expect(JSON.stringify(sent)).not.toMatch(/large|shop|managedFields/);
    }
    await own.waitFor(await patch('n0', { metadata: { labels: { team: 'shop' } } }));
    expect(own.lister.list()).toEqual([await client.get(nodes, { namespace: '', name: 'n0' })]);
  });

  async function keepBusy(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      await patch('n1', { metadata: { labels: { time: String(world.clock.monotonic()) } } });
      await world.clock.advance(1_000);
    }
  }

  it('gets a third of the heartbeats if a busy cluster is large, and needs no replay when it is idle again', async () => {
    await keepBusy(6);
    const streams = 2;
    expect(world.received).toHaveLength(streams * (size > 100 ? 2 : 6));
    await world.clock.advance(10_000);
    expect(world.received.at(-1)?.subject).toBe(idleSubject);
    expect(world.replays).not.toHaveBeenCalled();
  });

  it('requests a replay after a lost event, but not after a lost heartbeat', async () => {
    world.link.isDown = true;
    const revision = await patch('n0', { metadata: { labels: { team: 'shop' } } });
    await keepBusy(1);
    world.link.isDown = false;
    await keepBusy(4);
    await world.own.waitFor(revision);
    expect(world.own.lister.get('', 'n0')?.metadata.labels).toEqual({ team: 'shop' });
    expect(world.replays.mock.calls).toMatchObject([[{ path: expect.stringContaining('n0') }]]);
  });

  it('drops a delayed replay when its stream continues without a gap', async () => {
    for (const gap of world.gaps) gap();
    await world.own.waitFor(await patch('n0', { spec: { podCIDR: '10.0.0.0/24' } }));
    await world.clock.advance(2 * size);
    expect(world.replays).toHaveBeenCalledTimes(size > 100 ? 0 : 2);
  });

  it('delays its replays after a lost connection only in a large cluster', async () => {
    for (const gap of world.gaps) gap();
    await world.clock.advance(1);
    expect(world.replays).toHaveBeenCalledTimes(size > 100 ? 0 : 2);
    await world.clock.advance(2 * size);
    // In a large cluster, the second replay waits for the first.
    await world.replays.mock.results[0]?.value;
    await world.clock.advance(1);
    expect(world.replays).toHaveBeenCalledTimes(2);
  });
});
