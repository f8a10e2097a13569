/**
 * Rules for traffic to Services, as data. Both implementations, nftables and the userspace forwarder, use the same rule set.
 */

export interface RuleSet {
  /** Ordered by name. No two rules claim the same address, protocol and port, nor the same node port and protocol. */
  readonly rules: readonly ServicePortRule[];
}

export type TransportProtocol = 'tcp' | 'udp' | 'sctp';

/** Address and port of an endpoint. */
export interface Backend {
  readonly ip: string;
  readonly port: number;
}

/**
 * What happens to a new connection. `reject`: there is no endpoint, and the client gets an error. `drop`: traffic policy Local,
 * and all endpoints are on other hosts. As upstream, packets are dropped then, so that an external load balancer notices by a
 * timeout.
 */
export type Decision =
  | { readonly kind: 'balance'; readonly backends: readonly Backend[] }
  | { readonly kind: 'reject' }
  | { readonly kind: 'drop' };

export interface ServicePortRule {
  /** `namespace/service/protocol/port name`, unique; the last part may be empty. */
  readonly name: string;
  readonly protocol: TransportProtocol;
  readonly port: number;
  readonly clusterIp: string;
  /** `spec.externalIPs` and the load balancer's addresses with `ipMode: VIP`. */
  readonly externalIps: readonly string[];
  readonly nodePort?: number;
  /** The load balancer has the name `localhost`, so a node without root opens `port` on the user's machine. */
  readonly isOnLocalhost?: true;
  /** `loadBalancerSourceRanges`: the sources that may use the load balancer's addresses. Absent: all. */
  readonly firewall?: { readonly addresses: readonly string[]; readonly sources: readonly string[] };
  /** With session affinity ClientIP: seconds for which a client keeps its endpoint. */
  readonly affinitySeconds?: number;
  /** Traffic to the cluster IP. */
  readonly internal: Decision;
  /** Traffic from outside to external addresses and node ports. */
  readonly external: Decision;
  /** Traffic from pods and from the node itself to external addresses, which uses all endpoints. */
  readonly cluster: Decision;
  /**
   * The endpoints that keep their established UDP flows: all that serve, even while they terminate and whatever the
   * traffic policy says, so that UDP clients are moved no earlier than TCP clients. All endpoints if none of them serves.
   */
  readonly flowEndpoints: readonly Backend[];
  /** `externalTrafficPolicy: Local`: external traffic keeps its source address. */
  readonly keepsExternalSource: boolean;
}

export const transportProtocols: ReadonlyMap<string, TransportProtocol> = new Map([
  ['TCP', 'tcp'],
  ['UDP', 'udp'],
  ['SCTP', 'sctp'],
]);
