import { createHash } from 'node:crypto';

export interface PodNetworkConfig {
  readonly cluster: string;
  /** The addresses of all pods of the cluster. */
  readonly clusterCidr: string;
  /** The bridge's own address. */
  readonly gateway: string;
  /** Set in a dual-stack cluster. */
  readonly ipv6?: Ipv6Network;
  /** Default: `nestor-<cluster>`. */
  readonly name?: string;
  /** The name of the bridge interface. Default: `nst` and a hash of the cluster's name. */
  readonly bridge?: string;
  /**
   * Whether the engine masquerades traffic that leaves the bridge. Must be false where pods of other hosts need to see the pods'
   * own addresses. Default: true.
   */
  readonly isMasqueraded?: boolean;
  /** The MTU of the pods' interfaces. Default: the engine's, 1500. */
  readonly mtu?: number;
}

/** The IPv6 part of the pods' network. */
export interface Ipv6Network {
  readonly clusterCidr: string;
  /** IPv6 address of the bridge, which is the default gateway of pods. */
  readonly gateway: string;
}

/** At most 15 characters, the limit for an interface's name. */
export function bridgeName({ bridge, cluster }: Pick<PodNetworkConfig, 'bridge' | 'cluster'>): string {
  return bridge ?? `nst${createHash('sha256').update(cluster).digest('hex').slice(0, 10)}`;
}

/**
 * A link-local address for the bridge, added without duplicate address detection. Linux needs one to look up the neighbour
 * for a forwarded packet, and the address that it generates itself is unusable for up to two seconds after the first pod joins.
 */
export const bridgeLinkLocalAddress = 'fe80::1';
