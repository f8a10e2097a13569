import { type Bus } from '#bus';
import { type Identities } from '#controller';
import { type KeyPair } from '#pki';

export interface NodeControllerConfig extends Pick<Identities, 'clientAs'> {
  /** The bus on which workers send heartbeats. Without it, only Leases and status updates show that a node is alive. */
  readonly bus?: Bus;
  /** Addresses of all pods, e.g. `10.244.0.0/16`; in a cluster with both IP families one range of each. */
  readonly clusterCidrs: readonly string[];
  /** Prefix lengths of each node's blocks, in the order of `clusterCidrs`. Default 24 for IPv4 and 64 for IPv6. */
  readonly nodeCidrMaskSizes?: readonly number[];
  /** How long a node may send no heartbeats before it counts as unreachable. Default 50 s (`--node-monitor-grace-period`). */
  readonly gracePeriodMs?: number;
  /** Signs approved certificate requests. Absent: this app signs none. */
  readonly signingCa?: KeyPair;
  /** Maximum lifetime of certificates. Default one year (`--cluster-signing-duration`). */
  readonly signingDurationMs?: number;
  /** Whether serving certificates of node agents, for their own name and addresses, are approved automatically. Default true. */
  readonly approvesServingCertificates?: boolean;
}
