import { type ServiceCIDR } from '#api';
import { type DeepReadonly } from '#machinery';
import { type Address, type AddressBlock, type IpFamily } from '#network';
import { type ServedResource } from '../../core/resources/served-resource';
import { contains, parseCidr } from './service-cidr';

/** The ServiceCIDR with the configured range. */
export const defaultServiceCidr = 'kubernetes';

/** The ranges from which cluster IPs are allocated: those of all ServiceCIDRs that are ready (KEP-1880). */
export class ServiceRanges {
  /** The IP families of the cluster. Services without a preference get the first one. */
  readonly families: readonly IpFamily[];

  /** @param configured one range, or one of each family */
  constructor(
    private readonly configured: readonly AddressBlock[],
    private readonly serviceCidrs: ServedResource,
  ) {
    this.families = configured.map(({ family }) => family);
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
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')?.status;
  return ready === 'True' || (metadata?.name === defaultServiceCidr && ready !== 'False');
}
