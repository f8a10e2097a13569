export interface ClusterOptions {
  /**
   * The number of simulated nodes, which are named `node-1`, `node-2` … Default 1. With 0 there is only a control plane, and pods
   * stay pending.
   */
  readonly nodes?: number;
  /** Controllers that do not start, so that a test can take their place: `['scheduler', 'job-controller']`. */
  readonly without?: readonly string[];
  /** The default time limit of waits, in real time. Default 10 s. */
  readonly timeoutMs?: number;
  /** Settings by component, as in `cluster.yaml`: `{ gateway: { EVENT_TTL: '1m' } }`. The environment is not read. */
  readonly components?: Readonly<
    Record<string, Readonly<Record<string, string | number | boolean | readonly string[]>>>
  >;
  /** Whether pods and Services have IPv6 addresses, too. */
  readonly dualStack?: boolean;
  /** Addresses of pods. Default `10.244.0.0/16`. */
  readonly clusterCidr?: string;
  /** Addresses of Services. Default `10.96.0.0/16`. */
  readonly serviceCidr?: string;
  /** Default `cluster.local`. */
  readonly clusterDomain?: string;
}

/** A YAML or JSON text, the path or `file:` URL of a file or folder, an object, or an array of these. */
export type Manifests = string | object | readonly (string | object)[];

export interface NamespaceOptions {
  /** The namespace for references without one. Default `default`. */
  readonly namespace?: string;
}

export interface WaitOptions extends NamespaceOptions {
  /** Time limit in real time. Default: the cluster's. */
  readonly timeoutMs?: number;
}

export interface DeletionOptions extends WaitOptions {
  /** Whether to wait until the objects are gone, which finalizers and grace periods delay. Default true. */
  readonly wait?: boolean;
}

export interface WatchOptions {
  /** Default: all namespaces. */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** Only the changes after this one. Default: begins with an `ADDED` for each object that exists. */
  readonly resourceVersion?: string;
}

export interface ContainerOptions extends NamespaceOptions {
  /** Default: the pod's first container for `logs`, and all that run for failures. */
  readonly container?: string;
}

export interface LogOptions extends ContainerOptions {
  /** The log from before the container's last restart. */
  readonly previous?: boolean;
  readonly tailLines?: number;
}

export interface CrashOptions extends ContainerOptions {
  /** Default 1. */
  readonly exitCode?: number;
}

export interface ServiceAccountRef extends NamespaceOptions {
  readonly name: string;
}

/** A saved state of one cluster. */
export interface Snapshot {
  /** When it was taken, by the cluster's clock. */
  readonly takenAt: number;
}
