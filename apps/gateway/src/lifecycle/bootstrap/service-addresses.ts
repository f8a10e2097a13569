import { type IPAddress, resources, type Service } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, ignoring } from '#machinery';
import { ipAddressOf, isAllocated } from '../../storage/allocation/ip-addresses';
import { addressesOf } from '../../storage/allocation/service-allocator';
import { type ResourceTable } from '../../core/resources/resource-table';

/** An IPAddress without a Service is removed after this time, since caches may be behind. As upstream. */
const ORPHAN_MS = 60_000;

/**
 * Creates missing IPAddresses of Services, and removes those whose Service is gone. Gateways of earlier versions do not
 * write them, and users may delete them.
 */
export async function repairServiceAddresses(client: ObjectClient, table: ResourceTable, now: number): Promise<void> {
  const services = table.require(resources.services);
  const ipAddresses = table.require(resources.ipAddresses);
  const used = new Set<string>();
  for (const { object } of services.cache.range(services.cache.prefix)) {
    const { metadata, spec } = object as DeepReadonly<Service>;
    const { namespace = '', name = '' } = metadata ?? {};
    for (const address of addressesOf(spec)) {
      used.add(address);
      if (ipAddresses.cache.get(ipAddresses.key('', address)) !== undefined) continue;
      await ignoring(client.create(resources.ipAddresses, ipAddressOf(address, { namespace, name })), 'AlreadyExists');
    }
  }
  for (const { object } of [...ipAddresses.cache.range(ipAddresses.cache.prefix)]) {
    const { name = '', uid = '', creationTimestamp = '' } = object.metadata ?? {};
    if (used.has(name) || !isAllocated(object as IPAddress) || now - Date.parse(creationTimestamp) < ORPHAN_MS)
      continue;
    const options = { preconditions: { uid } };
    await ignoring(client.delete(resources.ipAddresses, { namespace: '', name }, options), 'NotFound', 'Conflict');
  }
}
