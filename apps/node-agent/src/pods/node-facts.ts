import { type RuntimeInfo } from '#runtime';

/** What the statuses of pods say about their node. */
export interface NodeFacts {
  readonly hostIp: string;
  /** The IPv6 address that belongs to an IPv4 address of the node or of one of its pods. Absent: there are only IPv4 addresses. */
  readonly ipv6Of?: (ip: string) => string | undefined;
  /** Prefix of container IDs, for instance `docker`. */
  readonly runtimeName: string;
  /** The runtime's last answer. Undefined if it has never answered. */
  readonly runtimeInfo?: () => RuntimeInfo | undefined;
}
