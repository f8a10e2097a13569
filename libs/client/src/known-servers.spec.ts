import { type Bus } from '#bus';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { KnownServers } from './known-servers';

it.each([
  [undefined, 25],
  [150, 25],
  [60_000, 3],
])('with a pollMs of %s, requests the list of servers %d times in 125 s', async (pollMs, requests) => {
  const clock = new FakeClock();
  const request = jest.fn(async () => ({ status: 200, body: { servers: ['tls://a:4222'], pollMs } }));
  const servers = new KnownServers({ clock, random: () => 1, logger: silentLogger(), user: 'node', userAgent: 'test' });
  const stop = servers.follow({ request } as unknown as Bus);
  await clock.advance(125_000);
  stop();
  await clock.advance(125_000);
  expect(request).toHaveBeenCalledTimes(requests);
  expect(servers.brokers).toEqual(['tls://a:4222']);
});
