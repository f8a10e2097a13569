import { createHash } from 'node:crypto';
import { getOrCreate, joinHostPort } from '#machinery';
import { machineChains, type MachineGuard, machineHooks } from './machine-guard';
import { inFamily } from './nft-family';
import { type NftChain, type NftSet, type NftTable } from './nft-table';
import { type Backend, type Decision, type RuleSet, type ServicePortRule } from './service-rules';
import { guardChains, guardHooks, type TunnelGuard } from './tunnel-guard';

export interface NftOptions {
  /** Default: `ip`. All addresses are of this family. */
  readonly family?: 'ip' | 'ip6';
  /** Name of the table; see `nftTableName`. */
  readonly table: string;
  /** Addresses of pods. Traffic from other addresses to a cluster IP is masqueraded, so that responses return through this host. */
  readonly clusterCidr: string;
  /**
   * Addresses of Services. Packets to unused addresses are dropped, as upstream: they must not leave the host, and if the rules
   * of a new Service are not applied yet, the client succeeds with its next SYN.
   */
  readonly serviceCidrs?: readonly string[];
  /** The bit of the packet mark that requests masquerading. */
  readonly masqueradeMark: number;
  /**
   * Whether to masquerade traffic between pods too. Needed if `bridge-nf-call-iptables` is 0 or missing: bridged responses do not
   * pass the firewall then, so their addresses would not be translated back.
   */
  readonly masqueradesPods: boolean;
  /**
   * The address of the pods' bridge, which is the same on every host. If given, the table masquerades traffic that leaves the
   * cluster. The container engine's rule for that would also hide the addresses of pods from pods of other hosts. It also
   * masquerades packets from this host to pods of other hosts with the bridge's address as their source: responses to it would stay
   * on the other host.
   */
  readonly gateway?: string;
  /** Present with the overlay `wireguard`. */
  readonly tunnel?: TunnelGuard | undefined;
  readonly machine?: MachineGuard | undefined;
}

/** Replaces characters that nft does not allow in identifiers by `_`. */
export function nftTableName(cluster: string): string {
  return `nestor-${cluster.replace(/[^A-Za-z0-9_.-]/g, '_')}`;
}

/** The base chains. nft's standard priorities are `dstnat` (-100), `filter` (0) and `srcnat` (100). */
const hooks = {
  'nat-prerouting': 'type nat hook prerouting priority -100; policy accept;',
  'nat-output': 'type nat hook output priority -100; policy accept;',
  'nat-postrouting': 'type nat hook postrouting priority 100; policy accept;',
  // Before translation: checks `loadBalancerSourceRanges`.
  'filter-prerouting': 'type filter hook prerouting priority -110; policy accept;',
  // After translation: packets that still have the address of a Service have no endpoint. Before other firewalls, since Docker's
  // would drop them and clients would time out instead of getting an error.
  'filter-input': 'type filter hook input priority -10; policy accept;',
  'filter-forward': 'type filter hook forward priority -10; policy accept;',
  'filter-output': 'type filter hook output priority -10; policy accept;',
  ...guardHooks,
  ...machineHooks,
} as const;

const SERVICE_KEY = 'ip daddr . meta l4proto . th dport';
/**
 * Node ports on loopback are served by the userspace forwarder: translating them would require route_localnet on every interface.
 */
const TO_NODE = 'ip daddr != 127.0.0.0/8 fib daddr type local';

/** The chains and sets that do not depend on Services. */
export function baseTable(options: NftOptions): TableBuilder {
  const mark = `0x${options.masqueradeMark.toString(16).padStart(8, '0')}`;
  const table = new TableBuilder(options);
  const { clusterCidr, serviceCidrs = [] } = options;

  table.map('service-ips', 'type ipv4_addr . inet_proto . inet_service : verdict;');
  table.map('service-nodeports', 'type inet_proto . inet_service : verdict;');
  table.map('no-endpoint-services', 'type ipv4_addr . inet_proto . inet_service : verdict;');
  table.map('no-endpoint-nodeports', 'type inet_proto . inet_service : verdict;');
  table.map('firewall-ips', 'type ipv4_addr . inet_proto . inet_service : verdict;');
  table.set('cluster-ips', 'type ipv4_addr;');
  table.set('hairpins', 'type ipv4_addr . ipv4_addr;');

  table.chain('nat-prerouting', ['jump services']);
  table.chain('nat-output', ['jump services']);
  table.chain('nat-postrouting', [
    `meta mark & ${mark} != 0 meta mark set meta mark xor ${mark} masquerade fully-random`,
    // Hairpin: a pod that reaches itself through a Service would otherwise get packets with its own source address.
    'ct status dnat ip saddr . ip daddr @hairpins masquerade fully-random',
    // Not to other hosts, whose policies would take the packet for one of this host, which teams admit.
    ...(options.masqueradesPods
      ? [`ct status dnat ip saddr ${clusterCidr} ip daddr ${clusterCidr} meta oifkind "bridge" masquerade fully-random`]
      : []),
    ...(options.gateway === undefined ? [] : egress(clusterCidr, options.gateway)),
  ]);
  table.chain('services', [
    `${SERVICE_KEY} vmap @service-ips`,
    `${TO_NODE} meta l4proto . th dport vmap @service-nodeports`,
  ]);
  table.chain('mark-masquerade', [`meta mark set meta mark or ${mark}`]);
  table.chain('filter-prerouting', [`ct state new ${SERVICE_KEY} vmap @firewall-ips`]);
  table.chain('filter-input', ['ct state new jump unserved', `ct state new jump unserved-nodeports`]);
  table.chain('filter-forward', ['ct state new jump unserved']);
  table.chain('filter-output', ['ct state new jump unserved', `ct state new jump unserved-nodeports`]);
  table.chain('unserved', [
    `${SERVICE_KEY} vmap @no-endpoint-services`,
    // Ports that no Service has on this cluster IP.
    'ip daddr @cluster-ips goto refuse',
    ...serviceCidrs.map((serviceCidr) => `ip daddr ${serviceCidr} drop`),
  ]);
  table.chain('unserved-nodeports', [`${TO_NODE} meta l4proto . th dport vmap @no-endpoint-nodeports`]);
  // TCP resets, since the kernel limits ICMP errors to one per second and client (`icmp_ratelimit`).
  table.chain('refuse', ['meta l4proto tcp reject with tcp reset', 'reject']);
  if (options.tunnel !== undefined)
    for (const [name, rules] of Object.entries(guardChains(options.tunnel, clusterCidr))) table.chain(name, rules);
  if (options.machine !== undefined)
    for (const [name, rules] of Object.entries(machineChains(options.machine, options))) table.chain(name, rules);

  return table;
}

/**
 * Compiles a rule set. A new connection finds its rules with one lookup of address, protocol and port in a verdict map, so the
 * cost does not grow with the number of Services (as in KEP-3866). Established connections need no lookup.
 * @param cache parts of earlier calls with the same family and cluster CIDR: only new rules are compiled
 */
export function compileParts(
  { rules }: RuleSet,
  { family, clusterCidr }: NftOptions,
  cache: WeakMap<ServicePortRule, ServicePart>,
): ServicePart[] {
  return rules.map((rule) => {
    return getOrCreate(cache, rule, () => {
      const part = new ServicePart(family);
      addService(part, rule, clusterCidr);
      return part;
    });
  });
}

/** Masquerades traffic that leaves the cluster. `type unicast` excludes addresses of this host and multicast. */
function egress(clusterCidr: string, gateway: string): string[] {
  return [
    `ip saddr ${clusterCidr} ip daddr != ${clusterCidr} fib daddr type unicast masquerade fully-random`,
    // Packets with the bridge's address that leave through another interface get the address of that interface.
    `ip saddr ${gateway} ip daddr ${clusterCidr} fib daddr type unicast fib saddr . oif type != local masquerade fully-random`,
  ];
}

function addService(table: ServicePart, rule: ServicePortRule, clusterCidr: string): void {
  const id = nftIdentifier(rule.name);
  const keyOf = (ip: string): string => `${ip} . ${rule.protocol} . ${rule.port}`;
  table.element('cluster-ips', rule.clusterIp);

  if (rule.internal.kind === 'balance') {
    table.element('service-ips', keyOf(rule.clusterIp), `goto service-${id}`);
    table.chain(`service-${id}`, [
      `ip daddr ${rule.clusterIp} ip saddr != ${clusterCidr} jump mark-masquerade`,
      ...balance(table, rule, rule.internal.backends),
    ]);
  } else {
    table.element('no-endpoint-services', keyOf(rule.clusterIp), refusal(rule.internal));
  }

  if (rule.externalIps.length > 0 || rule.nodePort !== undefined) addExternal(table, rule, id, clusterCidr);

  if (rule.firewall !== undefined && rule.firewall.addresses.length > 0) {
    table.chain(`firewall-${id}`, [`ip saddr != { ${[...new Set(rule.firewall.sources)].join(', ')} } drop`]);
    for (const ip of rule.firewall.addresses) table.element('firewall-ips', keyOf(ip), `goto firewall-${id}`);
  }
}

/** External addresses and the node port. */
function addExternal(table: ServicePart, rule: ServicePortRule, id: string, clusterCidr: string): void {
  const { cluster, external, internal, nodePort, protocol } = rule;
  if (cluster.kind === 'balance') {
    let everywhere = `service-${id}`;
    if (internal !== cluster) {
      everywhere = `cluster-${id}`;
      table.chain(everywhere, balance(table, rule, cluster.backends));
    }
    const local = external.kind === 'balance' ? balance(table, rule, external.backends) : [];
    table.chain(
      `external-${id}`,
      rule.keepsExternalSource
        ? [
            // Clients in the cluster use all endpoints.
            `ip saddr ${clusterCidr} goto ${everywhere}`,
            'fib saddr type local jump mark-masquerade',
            `fib saddr type local goto ${everywhere}`,
            ...local,
          ]
        : ['jump mark-masquerade', `goto ${everywhere}`],
    );
  }
  const target = cluster.kind === 'balance' ? `goto external-${id}` : undefined;
  for (const ip of rule.externalIps) {
    const key = `${ip} . ${protocol} . ${rule.port}`;
    if (target !== undefined) table.element('service-ips', key, target);
    if (external.kind !== 'balance') table.element('no-endpoint-services', key, refusal(external));
  }
  if (nodePort === undefined) return;
  const key = `${protocol} . ${nodePort}`;
  if (target !== undefined) table.element('service-nodeports', key, target);
  if (external.kind !== 'balance') table.element('no-endpoint-nodeports', key, refusal(external));
}

/**
 * Rules that choose an endpoint: at random, or with session affinity the client's last one.
 *
 * The last rule only matters while the chain is replaced. A packet that is still in the old rules does not find anything in their
 * maps once the kernel has switched to the new ones. Without a further rule its connection would be refused.
 */
function balance(table: ServicePart, rule: ServicePortRule, backends: readonly Backend[]): string[] {
  for (const { ip } of backends) table.element('hairpins', `${ip} . ${ip}`);
  const { protocol, affinitySeconds } = rule;
  if (affinitySeconds === undefined) {
    const [only] = backends;
    if (backends.length === 1 && only !== undefined) {
      return [`meta l4proto ${protocol} dnat ip to ${joinHostPort(only.ip, only.port)}`];
    }
    const targets = backends.map(({ ip, port }, i) => `${i} : ${ip} . ${port}`).join(', ');
    return [
      `meta l4proto ${protocol} dnat ip addr . port to numgen random mod ${backends.length} map { ${targets} }`,
      ...backends.slice(0, 1).map(({ ip, port }) => `meta l4proto ${protocol} dnat ip to ${joinHostPort(ip, port)}`),
    ];
  }
  const chains = backends.map((backend) => {
    const id = digest(`${rule.name} ${affinitySeconds} ${backend.ip}:${backend.port}`);
    table.set(`affinity-${id}`, `type ipv4_addr; flags dynamic,timeout; timeout ${affinitySeconds}s;`);
    table.chain(`endpoint-${id}`, [
      `update @affinity-${id} { ip saddr }`,
      `meta l4proto ${protocol} dnat ip to ${joinHostPort(backend.ip, backend.port)}`,
    ]);
    return id;
  });
  const choices = chains.map((id, i) => `${i} : goto endpoint-${id}`).join(', ');
  return [
    ...chains.map((id) => `ip saddr @affinity-${id} goto endpoint-${id}`),
    `numgen random mod ${chains.length} vmap { ${choices} }`,
    ...chains.slice(0, 1).map((id) => `goto endpoint-${id}`),
  ];
}

function refusal(decision: Decision): string {
  return decision.kind === 'drop' ? 'drop' : 'goto refuse';
}

/** Part of the name of a chain or set: the name itself if nft allows it, else a shortened name with a hash. */
export function nftIdentifier(name: string): string {
  return /^[a-z0-9./-]{1,90}$/.test(name) ? name : `${name.replace(/[^a-z0-9./-]/g, '_').slice(0, 70)}-${digest(name)}`;
}

export function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

/**
 * The chains, sets and elements for one rule. No other part has the same chains, sets or keys of maps, but several may have the same
 * element of a set.
 */
export class ServicePart {
  readonly chains: (readonly [name: string, chain: NftChain])[] = [];
  readonly sets: (readonly [name: string, declaration: string])[] = [];
  readonly elements: (readonly [set: string, key: string, value: string])[] = [];

  constructor(private readonly family: NftOptions['family']) {}

  chain(name: string, rules: readonly string[]): void {
    this.chains.push([name, { rules: rules.map((rule) => inFamily(rule, this.family)) }]);
  }

  set(name: string, declaration: string): void {
    this.sets.push([name, inFamily(declaration, this.family)]);
  }

  element(set: string, key: string, value = ''): void {
    this.elements.push([set, key, value]);
  }
}

class TableBuilder {
  private readonly chains = new Map<string, NftChain>();
  private readonly sets = new Map<string, NftSet & { readonly elements: Map<string, string> }>();

  constructor(private readonly options: NftOptions) {}

  build(): NftTable {
    return { family: this.options.family ?? 'ip', name: this.options.table, chains: this.chains, sets: this.sets };
  }

  chain(name: string, rules: readonly string[]): void {
    const hook: string | undefined = (hooks as Readonly<Record<string, string>>)[name];
    const own = rules.map((rule) => inFamily(rule, this.options.family));
    this.chains.set(name, hook === undefined ? { rules: own } : { hook, rules: own });
  }

  set(name: string, declaration: string): void {
    if (!this.sets.has(name)) this.sets.set(name, this.empty('set', declaration));
  }

  map(name: string, declaration: string): void {
    this.sets.set(name, this.empty('map', declaration));
  }

  private empty(kind: NftSet['kind'], text: string): NftSet & { readonly elements: Map<string, string> } {
    return { kind, declaration: inFamily(text, this.options.family), elements: new Map() };
  }

  add({ chains, sets, elements }: Pick<ServicePart, 'chains' | 'sets' | 'elements'>): void {
    for (const [name, chain] of chains) this.chains.set(name, chain);
    for (const [name, declaration] of sets) this.set(name, declaration);
    for (const [set, key, value] of elements) this.sets.get(set)?.elements.set(key, value);
  }
}
