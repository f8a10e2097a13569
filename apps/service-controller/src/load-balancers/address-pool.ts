import { type Service } from '#api';
import { type DeepReadonly, keyOf } from '#machinery';
import { type Address, canonicalIp, formatAddress, type IpFamily, ipFamily, parseAddress, parseBlock } from '#network';

interface Range {
  readonly family: IpFamily;
  readonly first: bigint;
  readonly last: bigint;
}

/** Addresses for load balancers, as administrators configure them. */
export class AddressPool {
  private constructor(private readonly ranges: readonly Range[]) {}

  /**
   * @param texts `192.0.2.200-192.0.2.220`, `192.0.2.64/27`, `192.0.2.9` or the same for IPv6
   * @throws RangeError
   */
  static parse(texts: readonly string[]): AddressPool {
    return new AddressPool(texts.map(parseRange));
  }

  has(address: string): boolean {
    const parsed = parseAddress(address);
    return (
      parsed !== undefined &&
      this.ranges.some(
        ({ family, first, last }) => family === parsed.family && first <= parsed.value && parsed.value <= last,
      )
    );
  }

  /**
   * Gives each Service addresses of its own, one of each of its IP families: the one in `spec.loadBalancerIP`, else the one that it has, else
   * the first free one.
   * @param services in order of precedence
   * @returns by `namespace/name`, in the order of `spec.ipFamilies`. Families without a free address are missing. A Service that cannot have
   * the address in `spec.loadBalancerIP` has none.
   */
  assign(
    services: readonly DeepReadonly<Service>[],
    nodeIps: readonly string[] = [],
  ): ReadonlyMap<string, readonly string[]> {
    const owners = new Map(nodeIps.map((ip) => [ip, 'a node']));
    for (const service of services) this.claim(service, wantedBy(service), owners);
    const served = services.filter(
      (service) => !service.spec?.loadBalancerIP || owners.get(wantedBy(service) ?? '') === keyOf(service),
    );
    const byFamily = new Map(
      (['IPv4', 'IPv6'] as const).map((family) => [
        family as string,
        this.assignFamily(
          served.filter((service) => familiesOf(service).includes(family)),
          family,
          owners,
        ),
      ]),
    );
    return new Map(
      services.map((service) => {
        const key = keyOf(service);
        return [key, familiesOf(service).flatMap((family) => byFamily.get(family)?.get(key) ?? [])];
      }),
    );
  }

  /** @param owners keys of Services by address */
  private claim(service: DeepReadonly<Service>, address: string | undefined, owners: Map<string, string>): void {
    if (address !== undefined && this.has(address) && !owners.has(address)) owners.set(address, keyOf(service));
  }

  private assignFamily(
    services: readonly DeepReadonly<Service>[],
    family: IpFamily,
    owners: Map<string, string>,
  ): ReadonlyMap<string, string> {
    const others = services.filter(({ spec }) => ipFamily(spec?.loadBalancerIP ?? '') !== family);
    for (const service of others) {
      const ingress = service.status?.loadBalancer?.ingress ?? [];
      const current = ingress.find(({ ip = '' }) => ipFamily(ip) === family)?.ip;
      this.claim(service, canonicalIp(current ?? ''), owners);
    }
    const ofFamily = [...owners].filter(([address]) => ipFamily(address) === family);
    const assigned = new Map(ofFamily.map(([address, key]) => [key, address]));
    const free = this.free(owners, family);
    for (const service of others) {
      if (assigned.has(keyOf(service))) continue;
      const { value } = free.next();
      if (value !== undefined) assigned.set(keyOf(service), value);
    }
    return assigned;
  }

  private *free(owners: ReadonlyMap<string, string>, family: IpFamily): Generator<string, undefined> {
    const given = new Set<string>();
    for (const { first, last } of this.ranges.filter((range) => range.family === family)) {
      for (let value = first; value <= last; value++) {
        const address = formatAddress({ family, value });
        if (given.has(address) || owners.has(address)) continue;
        // Ranges may overlap.
        given.add(address);
        yield address;
      }
    }
    return undefined;
  }
}

function familiesOf({ spec }: DeepReadonly<Service>): readonly string[] {
  return spec?.ipFamilies ?? ['IPv4'];
}

/** The address in `spec.loadBalancerIP`, unless its family is none of the Service's. */
function wantedBy(service: DeepReadonly<Service>): string | undefined {
  const address = canonicalIp(service.spec?.loadBalancerIP ?? '');
  return address !== undefined && familiesOf(service).includes(ipFamily(address) ?? '') ? address : undefined;
}

function parseRange(text: string): Range {
  const block = parseBlock(text);
  if (block !== undefined) return block;
  const ends = text.split('-').map((part): Address | undefined => parseAddress(part.trim()));
  const [first, last] = [ends[0], ends.at(-1)];
  if (
    ends.length > 2 ||
    first === undefined ||
    last === undefined ||
    first.family !== last.family ||
    last.value < first.value
  ) {
    throw new RangeError(`${text} is not a range like 192.0.2.200-192.0.2.220 or 192.0.2.64/27`);
  }
  return { family: first.family, first: first.value, last: last.value };
}
