import { type ControllerDependencies } from '#controller';
import { type Succession } from '#process';
import { type RunningComponent } from '#telemetry';
import { type UpstreamAddress } from './upstream';

export interface DnsConfig {
  /** Where to listen, on UDP and TCP. Port 0 picks a free one. */
  readonly listen: readonly UpstreamAddress[];
  /** Only these CIDRs and the nodes get responses. Default: everybody. */
  readonly clients?: readonly string[];
  /** Default `cluster.local`. */
  readonly zone?: string;
  /** TTL of the zone's records in seconds. Default 5, as in CoreDNS. */
  readonly ttl?: number;
  /** The address of `host.docker.internal`. Default: that name is forwarded like others. */
  readonly hostAddress?: string;
  /** Servers for all other names; default: the servers in `resolvConf`. */
  readonly upstreams?: readonly UpstreamAddress[];
  /** Default `/etc/resolv.conf`. */
  readonly resolvConf?: string;
  readonly succession?: Succession;
}

export type DnsDependencies = Pick<ControllerDependencies, 'informers' | 'clock' | 'random' | 'logger' | 'metrics'>;

export interface RunningDns extends RunningComponent {
  /** The addresses it listens on, with the actual ports. */
  readonly addresses: readonly UpstreamAddress[];
}

// Injection tokens.
export const CONFIG = Symbol('DnsConfig');
export const DEPENDENCIES = Symbol('DnsDependencies');
/** The cluster's zone, in lower case. */
export const ZONE = Symbol('zone');
