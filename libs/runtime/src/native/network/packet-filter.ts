import { type PortMapping } from '../../container-runtime';

export interface HostPort extends PortMapping {
  readonly podIp: string;
  /** The pod's second address, in a dual-stack cluster. */
  readonly podIpv6?: string | undefined;
}

export interface FilterOptions {
  /** The name of the nftables tables. */
  readonly table: string;
  readonly bridge: string;
  readonly clusterCidr: string;
  /** IPv6 addresses of pods. Absent: there are rules for IPv4 only. */
  readonly ipv6ClusterCidr?: string | undefined;
  readonly isMasqueraded: boolean;
  readonly ports: readonly HostPort[];
}

/** What differs between the tables of the two IP families. */
interface Family {
  readonly name: 'ip' | 'ip6';
  /** The `hostIP` that stands for all addresses of the family. */
  readonly any: string;
  readonly local: string;
  readonly clusterCidr: string;
  readonly ports: readonly (PortMapping & { readonly podIp: string })[];
}

/**
 * The ruleset for `nft -f`, which replaces the tables: forwards host ports to pods, and masquerades traffic to the outside if
 * `isMasqueraded`.
 */
export function podRules(facts: FilterOptions): string {
  const { table, bridge, clusterCidr, ipv6ClusterCidr, ports } = facts;
  const ipv4: Family = { name: 'ip', any: '0.0.0.0', local: 'fib daddr type local', clusterCidr, ports };
  const rules = [
    ...tableOf(ipv4, facts, [
      // Without masquerading, the pod would reply to a connection from 127.0.0.1 on its own loopback interface.
      `    oifname "${bridge}" ip saddr 127.0.0.0/8 masquerade`,
    ]),
    // `route_localnet` is on for the bridge, so that host ports work on 127.0.0.1. Keep pods from reaching the host's loopback
    // services through it.
    `table ip ${table} {`,
    '  chain guard {',
    '    type filter hook prerouting priority raw; policy accept;',
    `    iifname "${bridge}" ip daddr 127.0.0.0/8 drop`,
    '  }',
    '}',
  ];
  if (ipv6ClusterCidr !== undefined) {
    const own = ports.flatMap(({ podIpv6, ...port }) => (podIpv6 === undefined ? [] : [{ ...port, podIp: podIpv6 }]));
    // Linux has no `route_localnet` for IPv6, so that host ports do not work on ::1.
    const local = 'ip6 daddr != ::1 fib daddr type local';
    rules.push(...tableOf({ name: 'ip6', any: '::', local, clusterCidr: ipv6ClusterCidr, ports: own }, facts));
  }
  return [...rules, ''].join('\n');
}

function tableOf(
  { name, any, local, clusterCidr, ports }: Family,
  { table, isMasqueraded }: FilterOptions,
  more: readonly string[] = [],
): string[] {
  const isOwn = (hostIp: string): boolean => hostIp === '' || hostIp.includes(':') === (name === 'ip6');
  const own = ports.filter(({ hostIp = '' }) => isOwn(hostIp));
  const forwards = own.map(({ podIp, containerPort, hostPort, hostIp = '', protocol }) => {
    const address = hostIp === '' || hostIp === any ? local : `${name} daddr ${hostIp} fib daddr type local`;
    const target = name === 'ip6' ? `[${podIp}]` : podIp;
    return `    ${address} ${protocol.toLowerCase()} dport ${hostPort} dnat to ${target}:${containerPort}`;
  });
  const hairpins = [...new Set(own.map(({ podIp }) => podIp))].map(
    (podIp) => `    ${name} saddr ${podIp} ${name} daddr ${podIp} masquerade`,
  );
  return [
    // Declared first, because deleting a table that does not exist fails.
    `table ${name} ${table} {}`,
    `delete table ${name} ${table}`,
    `table ${name} ${table} {`,
    '  chain ports {',
    ...forwards,
    '  }',
    '  chain prerouting {',
    '    type nat hook prerouting priority dstnat; policy accept;',
    // A neighbour on the link can address a packet to 127.0.0.1, and translating it would come before the kernel drops it.
    name === 'ip' ? '    ip daddr != 127.0.0.0/8 jump ports' : '    jump ports',
    '  }',
    '  chain output {',
    '    type nat hook output priority -100; policy accept;',
    '    jump ports',
    '  }',
    '  chain postrouting {',
    '    type nat hook postrouting priority srcnat; policy accept;',
    ...hairpins,
    ...more,
    // Only what leaves the range: another cluster on this machine may have the same one.
    ...(isMasqueraded ? [`    ${name} saddr ${clusterCidr} ${name} daddr != ${clusterCidr} masquerade`] : []),
    '  }',
    '}',
  ];
}
