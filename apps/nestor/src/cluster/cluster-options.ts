import { type Bus } from '#bus';
import { type Clock } from '#machinery';
import { type Relay } from '#runtime';
import { type Logger } from '#telemetry';
import { type ClusterState } from './cluster-state';
import { type RuntimeOption } from './runtime-choice';

export interface ClusterOptions {
  readonly state: ClusterState;
  /** Listen address of the API server. Default: all interfaces, since pods connect through the bridge. */
  readonly host?: string;
  /** 0: any free port. */
  readonly port: number;
  readonly runtime: RuntimeOption;
  readonly nodes: number;
  /** Opens ports in the host's network. Set if this process runs without root, in a user namespace. */
  readonly relay?: Relay;
  /** Default: the machine's name, with a number appended for each node after the first. */
  readonly nodeName?: (index: number) => string;
  readonly clock?: Clock;
  /** URL of a NATS server, or a bus that the caller closes. Default: an in-process bus. */
  readonly bus?: string | Bus;
  /** Settings of components, by variable. Those of the kind `file` are the content of the file. */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** Runs the control plane of a federation: workloads are placed on member clusters, and not run here. */
  readonly isFederation?: boolean;
  /** Whether pods have IPv6 addresses, too. */
  readonly isDualStack?: boolean;
  /** As upstream's `--feature-gates`: `HPAScaleToZero=true`. */
  readonly featureGates?: readonly string[];
  /** As upstream's `--enable-admission-plugins`: `ExtendedResourceToleration`. */
  readonly enabledAdmissionPlugins?: readonly string[];
  /** Further processes that serve the API. */
  readonly gatewayWorkers?: number | 'auto';
  readonly logger: Logger;
  readonly progress: (activity: string) => void;
  /** Aborts the start. */
  readonly signal: AbortSignal;
}
