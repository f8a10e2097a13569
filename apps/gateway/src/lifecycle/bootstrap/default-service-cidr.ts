import { resources, type ServiceCIDR } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, ignoring } from '#machinery';
import { serviceCidrFinalizer } from '../../storage/allocation/service-cidr-controller';
import { defaultServiceCidr as name } from '../../storage/allocation/service-ranges';
import { type ResourceTable } from '../../core/resources/resource-table';

/**
 * Creates the ServiceCIDR `kubernetes` with the configured service ranges, or adds the range of a second IP family to
 * it. An existing one with other ranges is left unchanged: an administrator or a changed configuration may be the reason.
 */
export async function ensureDefaultServiceCidr(
  client: ObjectClient,
  table: ResourceTable,
  cidrs: readonly string[],
): Promise<void> {
  const served = table.require(resources.serviceCIDRs);
  const existing: DeepReadonly<ServiceCIDR> | undefined = served.cache.get(served.key('', name))?.object;
  const before = existing?.spec?.cidrs ?? [];
  if (before.length === 1 && cidrs.length === 2 && before[0] === cidrs[0]) {
    // A conflict means that another gateway was faster, or that the next attempt succeeds.
    await ignoring(client.update(resources.serviceCIDRs, { ...existing, spec: { cidrs } }), 'Conflict');
  }
  if (existing !== undefined) return;
  const metadata = { name, finalizers: [serviceCidrFinalizer] };
  // Another gateway may just have created it.
  await ignoring(client.create(resources.serviceCIDRs, { metadata, spec: { cidrs } }), 'AlreadyExists');
}
