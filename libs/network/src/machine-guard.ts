import { type Node } from '#api';
import { type DeepReadonly } from '#machinery';
import { canonicalIp } from './ip';
import { VXLAN_PORT } from './overlay';

export interface MachineSocket {
  /** Number and protocol: `22/TCP`. */
  readonly port: string;
  /** Absent: all addresses of the machine. */
  readonly address?: string | undefined;
}

export interface MachineGuard {
  /** Sockets of the machine that the host port of a pod would cover. */
  readonly keptSockets: readonly { readonly port: string; readonly address: string }[];
  /** On servers and workers. Only pods and `sources` may reach pods, cluster IPs, DNS and VXLAN. */
  readonly members?: { readonly sources: readonly string[]; readonly localIp: string; readonly dnsPort: number };
}

export const machineHooks = {
  // Before the translation of destinations, which has the priority -100 in all tables, and of sources, which has 100.
  'machine-strangers': 'type filter hook prerouting priority -145; policy accept;',
  'machine-prerouting': 'type nat hook prerouting priority -105; policy accept;',
  'machine-output': 'type nat hook output priority -105; policy accept;',
  'machine-postrouting': 'type nat hook postrouting priority 95; policy accept;',
} as const;

/** The valid IP addresses of the nodes, in canonical form. */
export function listNodeIps(nodes: readonly DeepReadonly<Node>[], type?: 'InternalIP'): string[] {
  return nodes
    .flatMap(({ status }) => status?.addresses ?? [])
    .filter((one) => type === undefined || one.type === type)
    .flatMap(({ address }) => canonicalIp(address) ?? []);
}

/** The chains are part of the table of Services, so that no Service is ever translated without them. */
export function machineChains(
  { keptSockets, members }: MachineGuard,
  {
    clusterCidr,
    serviceCidrs = [],
    tunnel,
  }: { clusterCidr: string; serviceCidrs?: readonly string[]; tunnel?: object },
): Record<string, string[]> {
  const isOfFamily = (address: string): boolean => address.includes(':') === clusterCidr.includes(':');
  // The first translation of a connection is final, also one that changes nothing. So this overrides runtimes and CNI plugins.
  const kept = keptSockets
    .filter(({ address }) => isOfFamily(address))
    .map(({ address, port }) => {
      const [number, protocol] = port.toLowerCase().split('/');
      return `ip daddr ${address} ${protocol} dport ${number} dnat ip to ${address}`;
    });
  const chains: Record<string, string[]> =
    kept.length > 0 ? { 'machine-prerouting': kept, 'machine-output': kept } : {};
  if (members === undefined) return chains;
  const toDns = `meta l4proto { tcp, udp } th dport ${members.dnsPort}`;
  chains['machine-strangers'] = [
    // Neighbour discovery is untracked.
    'ct state established,related,untracked accept',
    'iifname { "lo", "docker0" } accept',
    `ip saddr { ${[clusterCidr, ...members.sources.filter(isOfFamily)].join(', ')} } accept`,
    ...[clusterCidr, ...serviceCidrs].map((cidr) => `ip daddr ${cidr} drop`),
    `fib daddr type local ${toDns} drop`,
    `fib daddr type local udp dport ${VXLAN_PORT} drop`,
  ];
  // Masquerading could choose another address of this machine, which DNS servers do not know.
  if (tunnel === undefined && isOfFamily(members.localIp))
    chains['machine-postrouting'] = [
      `ct status dnat ip daddr != ${clusterCidr} ${toDns} snat ip to ${members.localIp}`,
    ];
  return chains;
}
