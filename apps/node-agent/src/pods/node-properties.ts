import { type RuntimeInfo } from '#runtime';

/** The properties of a node that are needed to compute the status of its pods. */
export interface NodeProperties {
  readonly hostIp: string;
  /** Dual stack: maps the IPv4 address of the node or of a pod to its IPv6 address. Absent in an IPv4-only cluster. */
  readonly ipv6Of?: (ip: string) => string | undefined;
  /** Prefix of container IDs, for instance `docker`. */
  readonly runtimeName: string;
  /** The latest result of `runtime.info()`. Undefined until a call has succeeded. */
  readonly runtimeInfo?: RuntimeInfo;
}
