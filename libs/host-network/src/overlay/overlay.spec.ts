import { silentLogger } from '#telemetry';
import { FakeCluster } from '#testing';
import { createOverlay } from './overlay';

test('waits for the bridge without applying its plan again, until the routing table changes', async () => {
  const { informers, clock } = new FakeCluster();
  let table = '';
  const host = { apply: jest.fn(async () => table === 'bridge'), routingTable: async () => table };
  const overlay = await createOverlay(
    { backend: 'vxlan', cluster: 't', clusterCidr: '10.244.0.0/16', localNodes: new Set(), localIp: '192.0.2.1' },
    { informers, host, clock, random: () => 0, logger: silentLogger() },
  );
  await clock.advance(30_000);
  expect(host.apply).toHaveBeenCalledTimes(1);
  table = 'bridge';
  await clock.advance(1000);
  expect(host.apply).toHaveBeenCalledTimes(2);
  await overlay.stop();
});
