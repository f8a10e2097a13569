import { FakeCluster } from '#testing';
import { UnreachablePeers } from './unreachable-peers';

it('checks peers only during an outage of the control plane, and for a minute after it', async () => {
  const cluster = new FakeCluster();
  const { clock } = cluster;
  let isDown = false;
  const connect = jest.fn(async (host: string) => (host === 'lost' ? ('silent' as const) : ('refused' as const)));
  const onChange = jest.fn();
  const peers = new UnreachablePeers({
    ...cluster.dependencies(),
    revision: () => (isDown ? 1 : clock.monotonic()),
    peers: () => new Map(Object.entries({ lost: 1, alive: 1 })),
    connect,
    onChange,
  });
  await clock.advance(60_000);
  expect(connect).not.toHaveBeenCalled();
  isDown = true;
  await clock.advance(10_000);
  expect([...peers.addresses]).toEqual(['lost']);
  isDown = false;
  await clock.advance(50_000);
  expect([...peers.addresses]).toEqual(['lost']);
  await clock.advance(15_000);
  expect([...peers.addresses]).toEqual([]);
  expect(onChange).toHaveBeenCalledTimes(2);
  peers.stop();
});

it('checks a bounded number of peers in each period, and all of them in turn', async () => {
  const cluster = new FakeCluster();
  const hosts = Array.from({ length: 1000 }, (_, index) => `host-${index}`);
  const lost = new Set(hosts.filter((_, index) => index % 3 === 0));
  const connect = jest.fn(async (host: string) => (lost.has(host) ? ('silent' as const) : ('refused' as const)));
  const peers = new UnreachablePeers({
    ...cluster.dependencies(),
    revision: () => 0,
    peers: () => new Map(hosts.map((host) => [host, 1])),
    connect,
    onChange: jest.fn(),
  });
  for (let period = 0; period < 8; period++) {
    connect.mockClear();
    await cluster.clock.advance(5_000);
    expect(connect.mock.calls.length).toBeLessThanOrEqual(256);
  }
  expect(peers.addresses).toEqual(lost);
  lost.clear();
  await cluster.clock.advance(15_000);
  expect(peers.addresses).toEqual(lost);
  peers.stop();
});
