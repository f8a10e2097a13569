/** Bits of the packet mark, which the routing rules of the WireGuard overlay read. */
export const tunnelMarks = {
  /** The packet must take the tunnel if it goes to another node. */
  private: 0x1000,
  /** The packet came from outside, and address translation has directed it to a pod. */
  admitted: 0x800,
} as const;

export interface TunnelGuard {
  /** The WireGuard device. */
  readonly device: string;
  /** The interface with the node's address. */
  readonly uplink: string;
  /** The cluster IP of DNS. */
  readonly clusterDns?: string | undefined;
  /** The UDP port of the cluster's DNS server on this host. */
  readonly dnsPort?: number | undefined;
}

export const guardHooks = {
  // Before and after the translation of destinations, which has the priority -100.
  'tunnel-inbound': 'type filter hook prerouting priority -150; policy accept;',
  'tunnel-prerouting': 'type filter hook prerouting priority -90; policy accept;',
  'tunnel-output': 'type route hook output priority -90; policy accept;',
  'tunnel-outbound': 'type filter hook postrouting priority 90; policy accept;',
} as const;

/**
 * The chains that keep the traffic of pods in the tunnel. They are part of the table of Services, so that no Service is ever
 * translated without them.
 */
export function guardChains(
  { device, uplink, clusterDns, dnsPort }: TunnelGuard,
  clusterCidr: string,
): Record<keyof typeof guardHooks, string[]> {
  const mark = (bit: number): string => `meta mark set meta mark or ${bit}`;
  // The endpoint of a Service may be the address of a node: a DNS server, or a pod with hostNetwork.
  const toEndpoint = 'ct status dnat ct direction original';
  return {
    'tunnel-inbound': [
      `iifname != "${uplink}" accept`,
      `ip saddr ${clusterCidr} drop`,
      `ip daddr ${clusterCidr} drop`,
      ...(dnsPort === undefined ? [] : [`udp dport ${dnsPort} ct direction original drop`]),
    ],
    'tunnel-prerouting': [
      `iifname "${uplink}" ip daddr ${clusterCidr} ${mark(tunnelMarks.admitted)} accept`,
      `ip saddr ${clusterCidr} ${mark(tunnelMarks.private)} accept`,
      `${toEndpoint} ${mark(tunnelMarks.private)}`,
    ],
    'tunnel-output': [`${toEndpoint} ${mark(tunnelMarks.private)}`],
    'tunnel-outbound': [
      // Pods that started under another overlay have a larger MTU than the tunnel.
      `oifname "${device}" tcp flags & syn != 0 tcp option maxseg size set rt mtu`,
      `oifname != "${uplink}" accept`,
      `ip daddr ${clusterCidr} drop`,
      // A new server announces its DNS endpoint before it has a Node, and so before it has a route into the tunnel.
      ...(clusterDns === undefined || clusterDns.includes(':') !== clusterCidr.includes(':')
        ? []
        : [`${toEndpoint} ct original ip daddr ${clusterDns} drop`]),
    ],
  };
}
