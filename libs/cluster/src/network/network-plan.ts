import { blocksOverlap, isInCidr, nthAddress, requireIpv4Block } from '#network';
import { hostAddresses, SettingsError } from '#process';
import { readOptionalSync } from '#host';

/** Address ranges and well-known addresses of a cluster on one machine. */
export interface NetworkPlan {
  readonly clusterDomain: string;
  /** Range of all pod addresses. By default each node gets a /24 of it. */
  readonly clusterCidr: string;
  /** Address of the bridge, where pods reach this process. */
  readonly gateway: string;
  readonly serviceCidr: string;
  /** Cluster IP of `default/kubernetes`, the first address of the service range. */
  readonly apiService: string;
  /** Cluster IP of `kube-system/kube-dns`, the same as that of upstream's installers. */
  readonly dnsService: string;
  /** Set in a cluster with both IP families. */
  readonly ipv6?: Ipv6Plan;
}

/** Unique local addresses (RFC 4193), which no router forwards to the Internet. */
export interface Ipv6Plan {
  /** Range of all pod addresses. Each node gets a /64 of it. */
  readonly clusterCidr: string;
  /** Address of the bridge. */
  readonly gateway: string;
  readonly serviceCidr: string;
}

const POD_BASE = 244;
const SERVICE_BASE = 96;
const NODE_PREFIX = 24;
/** As upstream's installers: room for 256 nodes. */
const POD_PREFIX = 16;

/**
 * The prefix length of a cluster CIDR that has a /24 for each of `nodes` nodes: 16, or less for more than 256 nodes.
 */
export function podPrefixFor(nodes: number): number {
  return Math.min(POD_PREFIX, NODE_PREFIX - Math.ceil(Math.log2(nodes)));
}

/** The addresses that a cluster got when it was created. */
export interface AddressRanges {
  /** Index of the ranges that Nestor chooses. Index 0 has those of upstream's installers; the others are for additional clusters on a machine. */
  readonly plan: number;
  /** Prefix length of the cluster CIDR, from 9 to 16. Default 16, which is enough for 256 nodes. */
  readonly podPrefix?: number;
  /** Ranges that the user chose: IPv4, and perhaps IPv6. */
  readonly clusterCidr?: readonly string[];
  readonly serviceCidr?: readonly string[];
  readonly clusterDns?: string;
}

/** The keys of `cluster.yaml` for the network. */
export interface NetworkOptions extends Pick<AddressRanges, 'clusterCidr' | 'serviceCidr' | 'clusterDns'> {
  readonly dualStack?: boolean;
  readonly clusterDomain?: string;
}

export function networkPlan(ranges: AddressRanges, options: NetworkOptions = {}): NetworkPlan {
  const { plan: index, podPrefix = POD_PREFIX } = ranges;
  const chosen = ipv6Ranges(index, podPrefix);
  const [clusterCidr = `10.${firstPodOctet(index, podPrefix)}.0.0/${podPrefix}`, pods6 = chosen.clusterCidr] =
    ranges.clusterCidr ?? [];
  const [serviceCidr = `10.${SERVICE_BASE - index}.0.0/16`, services6 = chosen.serviceCidr] = ranges.serviceCidr ?? [];
  return {
    clusterDomain: options.clusterDomain ?? 'cluster.local',
    clusterCidr,
    gateway: nthAddress(clusterCidr, 1),
    serviceCidr,
    apiService: nthAddress(serviceCidr, 1),
    dnsService: ranges.clusterDns ?? nthAddress(serviceCidr, 10),
    ...(options.dualStack
      ? { ipv6: { clusterCidr: pods6, gateway: nthAddress(pods6, 1), serviceCidr: services6 } }
      : {}),
  };
}

/** @throws SettingsError if the options contradict each other, or the ranges with which the cluster was created */
export function checkedPlan(ranges: AddressRanges, options: NetworkOptions): NetworkPlan {
  const plan = networkPlan(ranges, options);
  const problems: string[] = [];
  for (const [key, longestPrefix] of [
    ['clusterCidr', 24],
    ['serviceCidr', 28],
  ] as const) {
    const [wanted = plan[key], wanted6] = options[key] ?? [];
    if (wanted6 !== undefined && plan.ipv6 === undefined)
      problems.push(`${key} has an IPv6 range, which needs dualStack.`);
    else if (wanted !== plan[key] || (wanted6 ?? plan.ipv6?.[key]) !== plan.ipv6?.[key]) {
      const actual = [plan[key], ...(plan.ipv6 === undefined ? [] : [plan.ipv6[key]])].join(',');
      problems.push(`${key} cannot be changed from ${actual}; create another cluster with --data-dir.`);
    }
    if (requireIpv4Block(wanted).prefix > longestPrefix) problems.push(`${key} must be at least a /${longestPrefix}.`);
  }
  if (blocksOverlap(requireIpv4Block(plan.clusterCidr), requireIpv4Block(plan.serviceCidr))) {
    problems.push(`clusterCidr ${plan.clusterCidr} and serviceCidr ${plan.serviceCidr} overlap.`);
  }
  if (problems.length === 0 && (!isInCidr(plan.dnsService, plan.serviceCidr) || plan.dnsService === plan.apiService)) {
    problems.push(`clusterDns must be in ${plan.serviceCidr}, and not its first address.`);
  }
  if ((options.clusterDns ?? plan.dnsService) !== plan.dnsService) {
    problems.push(`clusterDns cannot be changed from ${plan.dnsService}, which pods have in resolv.conf.`);
  }
  if (!/^[a-z\d]([-a-z\d]*[a-z\d])?(\.[a-z\d]([-a-z\d]*[a-z\d])?)*$/.test(plan.clusterDomain)) {
    problems.push('clusterDomain must be a DNS name in lower case, such as cluster.local.');
  }
  if (problems.length > 0) throw new SettingsError(problems);
  return plan;
}

/** Contains the second octets of the IPv4 ranges, so that it is as unique, and has room for as many nodes. */
function ipv6Ranges(index: number, podPrefix: number): Omit<Ipv6Plan, 'gateway'> {
  const pods = `fd00:10:${firstPodOctet(index, podPrefix)}::`;
  return {
    clusterCidr: `${pods}/${64 - (NODE_PREFIX - podPrefix)}`,
    serviceCidr: `fd00:10:${SERVICE_BASE - index}::/112`,
  };
}

/**
 * The index of the first plan whose pod and service ranges are free: no interface or route of this machine uses them,
 * neither for another cluster nor for the outside network.
 * @param others the ranges of clusters that may have no interface at the moment
 */
export function freePlanIndex(
  addresses: readonly string[] = [...hostAddresses(), ...routedNetworks()],
  podPrefix = POD_PREFIX,
  others: readonly AddressRanges[] = [],
): number {
  const blocksOf = (ranges: AddressRanges): ReturnType<typeof requireIpv4Block>[] => {
    const { clusterCidr, serviceCidr } = networkPlan(ranges);
    return [clusterCidr, serviceCidr].map((cidr) => requireIpv4Block(cidr));
  };
  const reserved = others.flatMap(blocksOf);
  const taken = new Set(addresses.map((address) => address.split('.').slice(0, 2).join('.')));
  for (let index = 0; index < SERVICE_BASE; index++) {
    const pods = firstPodOctet(index, podPrefix);
    const octets = [SERVICE_BASE - index, ...Array.from({ length: podOctets(podPrefix) }, (_, i) => pods + i)];
    const isReserved = blocksOf({ plan: index, podPrefix }).some((own) =>
      reserved.some((other) => blocksOverlap(own, other)),
    );
    if (!isReserved && !octets.some((octet) => taken.has(`10.${octet}`))) return index;
  }
  throw new Error('every address range that a cluster could use is taken on this machine');
}

/** Whether an interface or a route of this machine is in a range. */
export function isRouted(cidr: string): boolean {
  return [...hostAddresses(), ...routedNetworks()].some((address) => isInCidr(address, cidr));
}

/** How many values the second octet of a pod address has. */
function podOctets(podPrefix: number): number {
  return 2 ** (POD_PREFIX - podPrefix);
}

function firstPodOctet(index: number, podPrefix: number): number {
  const octet = POD_BASE - index;
  return octet - (octet % podOctets(podPrefix));
}

/**
 * Networks that this machine has routes to. They include bridges of clusters that run no pod: these have no carrier, so
 * `os.networkInterfaces` omits them.
 */
function routedNetworks(): string[] {
  const table = readOptionalSync('/proc/net/route');
  // Not Linux.
  if (table === undefined) return [];
  // The second column is the network, in hexadecimal, its last byte first.
  return [...table.matchAll(/^\S+\t([0-9A-F]{8})\t/gm)].map(([, hex = '']) =>
    [...Buffer.from(hex, 'hex')].reverse().join('.'),
  );
}
