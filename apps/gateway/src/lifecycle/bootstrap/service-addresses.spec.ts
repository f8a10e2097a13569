import { type Service } from '#api';
import { ipAddressKey, ipAddressOf, storedIpAddress } from '../../storage/allocation/ip-addresses';
import { encodeForStore } from '../../core/cache/versioned-object';
import { startHarness } from '../../testing/harness';

test('the IPAddresses of Services are repaired when a gateway starts', async () => {
  const web: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'default', name: 'web', uid: 'web', creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: { type: 'ClusterIP', clusterIP: '10.96.0.50', clusterIPs: ['10.96.0.50'], ports: [{ port: 80 }] },
  };
  const orphan = ipAddressOf('10.96.0.51', { namespace: 'default', name: 'deleted' });
  const harness = await startHarness(async (store) => {
    // An earlier version writes Services without IPAddresses, and deletes only the Service.
    await store.put({ key: '/registry/core/services/default/web', value: encodeForStore(web) });
    await store.put({ key: ipAddressKey('10.96.0.51'), value: encodeForStore(storedIpAddress(orphan, 0)) });
  });
  const parentOf = async (address: string): Promise<unknown> => {
    const { body } = await harness.call('GET', `/apis/networking.k8s.io/v1/ipaddresses/${address}`);
    return (body as typeof orphan).spec?.parentRef;
  };
  expect(await parentOf('10.96.0.50')).toEqual({ resource: 'services', namespace: 'default', name: 'web' });
  expect(await parentOf('10.96.0.51')).toBeUndefined();
  await harness.stop();
});
