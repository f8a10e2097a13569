import { readFileSync } from 'node:fs';
import { hostAddresses } from '#process';

/** Address ranges and well-known addresses of a cluster on one machine. */
export interface NetworkPlan {
  readonly clusterDomain: string;
  /** Range of all pod addresses. Each node gets a /24 of it. */
  readonly clusterCidr: string;
  /** How many nodes `clusterCidr` has a /24 for. */
  readonly maxNodes: number;
  /** Address of the bridge, where pods reach this process. */
  readonly gateway: string;
  readonly serviceCidr: string;
  /** Cluster IP of `default/kubernetes`, the first address of the service range. */
  readonly apiService: string;
  /** Cluster IP of `kube-system/kube-dns`, the same as that of upstream's installers. */
  readonly dnsService: string;
  /** Inclusive. */
  readonly nodePortRange: readonly [number, number];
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

/**
 * The plan with this index. Plan 0 has the addresses that upstream's installers use; the others are for further
 * clusters on the same machine.
 *
 * @param podPrefix prefix length of `clusterCidr`, from 9 to 16
 */
export function networkPlan(index: number, podPrefix = POD_PREFIX, isDualStack = false): NetworkPlan {
  const pods = `10.${firstPodOctet(index, podPrefix)}`;
  const services = `10.${SERVICE_BASE - index}`;
  return {
    clusterDomain: 'cluster.local',
    clusterCidr: `${pods}.0.0/${podPrefix}`,
    maxNodes: 2 ** (NODE_PREFIX - podPrefix),
    gateway: `${pods}.0.1`,
    serviceCidr: `${services}.0.0/16`,
    apiService: `${services}.0.1`,
    dnsService: `${services}.0.10`,
    nodePortRange: [30_000, 32_767],
    ...(isDualStack ? { ipv6: ipv6Plan(index, podPrefix) } : {}),
  };
}

/** Contains the second octets of the IPv4 ranges, so that it is as unique, and has room for as many nodes. */
function ipv6Plan(index: number, podPrefix: number): Ipv6Plan {
  const pods = `fd00:10:${firstPodOctet(index, podPrefix)}::`;
  return {
    clusterCidr: `${pods}/${64 - (NODE_PREFIX - podPrefix)}`,
    gateway: `${pods}1`,
    serviceCidr: `fd00:10:${SERVICE_BASE - index}::/112`,
  };
}

/**
 * The index of the first plan whose pod and service ranges are free: no interface or route of this machine uses them,
 * neither for another cluster nor for the outside network.
 */
export function freePlanIndex(
  addresses: readonly string[] = [...hostAddresses(), ...routedNetworks()],
  podPrefix = POD_PREFIX,
): number {
  const taken = new Set(addresses.map((address) => address.split('.').slice(0, 2).join('.')));
  for (let index = 0; index < SERVICE_BASE; index++) {
    const pods = firstPodOctet(index, podPrefix);
    const octets = [SERVICE_BASE - index, ...Array.from({ length: podOctets(podPrefix) }, (_, i) => pods + i)];
    if (!octets.some((octet) => taken.has(`10.${octet}`))) return index;
  }
  throw new Error('every address range that a cluster could use is taken on this machine');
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
  let table: string;
  try {
    table = readFileSync('/proc/net/route', 'utf8');
  } catch (error) {
    // Not Linux.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
  // The second column is the network, in hexadecimal, its last byte first.
  return [...table.matchAll(/^\S+\t([0-9A-F]{8})\t/gm)].map(([, hex = '']) =>
    [...Buffer.from(hex, 'hex')].reverse().join('.'),
  );
}
