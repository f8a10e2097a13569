import { Inject, Injectable } from '@nestjs/common';
import { resources, type ServiceCIDR } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { type Address, type AddressBlock, type IpFamily } from '#network';
import { type GatewayConfig } from '../../config';
import { ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';
import { CONFIG } from '../../core/tokens';
import { contains, parseCidr } from './service-cidr';

/** The ServiceCIDR with the configured range. */
export const defaultServiceCidr = 'kubernetes';

/** The ranges from which cluster IPs are allocated: the ranges of all ServiceCIDRs that are ready (KEP-1880). */
@Injectable()
export class ServiceRanges {
  /** The IP families of the cluster. Services without a preference get the first one. */
  readonly families: readonly IpFamily[];
  private readonly configured: readonly AddressBlock[];
  private readonly serviceCidrs: ServedResource;

  constructor(@Inject(CONFIG) config: GatewayConfig, table: ResourceTable) {
    this.configured = config.serviceCidrs.map(parseCidr);
    this.families = this.configured.map(({ family }) => family);
    this.serviceCidrs = table.require(resources.serviceCIDRs);
  }

  available(): readonly AddressBlock[] {
    const { cache } = this.serviceCidrs;
    const ranges = [...cache.range(cache.prefix)].flatMap(({ object }) =>
      isAvailable(object) ? rangesOf(object) : [],
    );
    // The gateway creates Services before it creates the default ServiceCIDR.
    const hasDefault = cache.get(this.serviceCidrs.key('', defaultServiceCidr)) !== undefined;
    return hasDefault ? ranges : [...this.configured, ...ranges];
  }

  contains(address: Address): boolean {
    return this.available().some((range) => contains(range, address));
  }
}

/** Ranges of a ServiceCIDR that have usable addresses. */
export function rangesOf({ spec }: DeepReadonly<ServiceCIDR>): AddressBlock[] {
  return (spec?.cidrs ?? []).flatMap((cidr) => {
    try {
      return [parseCidr(cidr)];
    } catch (error) {
      if (error instanceof RangeError) return [];
      throw error;
    }
  });
}

function isAvailable({ metadata, status }: DeepReadonly<ServiceCIDR>): boolean {
  if (metadata?.deletionTimestamp !== undefined) return false;
  const ready = findCondition(status, 'Ready')?.status;
  return ready === 'True' || (metadata?.name === defaultServiceCidr && ready !== 'False');
}
