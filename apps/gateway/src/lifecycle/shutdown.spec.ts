import { resources } from '#api';
import { createBusClient } from '#client';
import { type LeaderElector } from '#controller';
import { systemClock } from '#machinery';
import { createMemoryStore } from '#store';
import { silentLogger } from '#telemetry';
import { type Gateways, startGateways, startHarness } from '../testing/harness';

it('a gateway leaves default/kubernetes, then stops publishing events, and serves requests until then', async () => {
  const seen: unknown[] = [];
  const elector: LeaderElector = {
    run: () => Promise.resolve(),
    async stop() {
      const { bus, gateways } = await starting;
      const [gateway] = gateways;
      const client = createBusClient({
        bus,
        user: 'admin',
        clock: systemClock,
        random: Math.random,
        userAgent: 'test',
      });
      const { subsets } = await client.get(resources.endpoints, { namespace: 'default', name: 'kubernetes' });
      seen.push(subsets, (await gateway!.call('GET', '/readyz')).status, (await gateway!.call('GET', '/livez')).status);
    },
  };
  const starting = startGateways(1, { publisherElector: () => elector, advertise: '192.0.2.1' });
  const set = await starting;
  const [{ gateway, call }] = set.gateways as [Gateways['gateways'][0]];
  const endpoints = await call('GET', '/api/v1/namespaces/default/endpoints/kubernetes');
  expect(endpoints.body.subsets).toHaveLength(1);
  await Promise.all([gateway.stop(), gateway.stop()]);
  expect(seen).toEqual([[], 500, 200]);
  await expect(call('GET', '/livez')).rejects.toThrow('ECONNREFUSED');
  await set.stop();
});

it('a gateway that cannot start cleans up', async () => {
  const set = await startGateways(1);
  const { port } = set.gateways[0]!.gateway;
  await expect(startGateways(1, { port })).rejects.toThrow('EADDRINUSE');
  await set.stop();
});

it('a gateway with an unreadable authentication configuration writes nothing and ends its watch on the store', async () => {
  const store = createMemoryStore({ clock: systemClock, logger: silentLogger() });
  const watch = store.watch.bind(store);
  const cancel = jest.fn();
  store.watch = (...parameters) => {
    const running = watch(...parameters);
    cancel.mockImplementation(running.cancel.bind(running));
    return Object.assign(running, { cancel });
  };
  const config = { authenticationConfigPath: '/missing/authentication.yaml' };
  await expect(startHarness(undefined, config, store)).rejects.toThrow('/missing/authentication.yaml');
  expect(cancel).toHaveBeenCalledTimes(1);
  expect((await store.range({ key: '\0', rangeEnd: '\0' })).kvs).toEqual([]);
  await store.close();
});
