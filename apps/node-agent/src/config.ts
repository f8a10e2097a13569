import path from 'node:path';
import { defaultGarbagePolicy, type GarbagePolicy } from '#images';
import { type ServerAccess } from '#client';
import { type Reservation } from './node/reserved';
import { type EvictionPolicy } from './node/thresholds';

export interface NodeAgentConfig {
  readonly nodeName: string;
  /**
   * Pod files are in `<dataDir>/nodes/<nodeName>/pods`. The path must be the same on the host of the container engine.
   */
  readonly dataDir: string;
  /** The node's InternalIP, and the hostIP of its pods. */
  readonly nodeIp: string;
  /** Whether pods get an address of the node's second podCIDR, too. Default false. */
  readonly hasIpv6?: boolean;
  /** The node's second InternalIP. */
  readonly nodeIpv6?: string;
  /** Address of the DNS Service. Absent: pods use the node's own resolver. */
  readonly clusterDns?: string;
  /** Default `cluster.local`. */
  readonly clusterDomain?: string;
  /** Of the node's Lease, which is renewed four times as often. Default 40. */
  readonly leaseDurationSeconds?: number;
  /** Whether heartbeats on the bus replace most of those renewals. Needs `leaseDurationSeconds`. */
  readonly sendsBusHeartbeats?: boolean;
  /** Default 110. */
  readonly maxPods?: number;
  /** Sysctls that pods may set besides the safe ones. `*` at the end stands for any characters. Default: none. */
  readonly allowedUnsafeSysctls?: readonly string[];
  /** Where an agent in a container sees the root directory of the host, for `hostPath` volumes. Default: its own root. */
  readonly hostRoot?: string;
  /** Overrides measured capacity: `cpu`, `memory`, `ephemeral-storage`, `pods`, extended resources. */
  readonly capacity?: Readonly<Record<string, string>>;
  /** Absent: pods may use the whole machine. */
  readonly reserved?: Reservation;
  /** Processes and threads of each pod. Absent: no limit. */
  readonly podPidsLimit?: number;
  /** Server for logs, exec, port-forward and statistics. Absent: the agent has no server. */
  readonly server?: {
    /** 0: any free port. */
    readonly port: number;
    /** Used instead of `port` if it is free. */
    readonly preferredPort?: number;
    /** Default: all addresses. */
    readonly host?: string;
    readonly certificatePem: string;
    readonly keyPem: string;
    /**
     * Calls `listener` with each certificate that replaces the one above, and when the CAs of clients change.
     * @returns a function that removes the listener
     */
    readonly onRenewed?: (
      listener: (pair: {
        readonly certificatePem: string;
        readonly keyPem: string;
        readonly clientCaPem?: string;
      }) => void,
    ) => () => void;
    /**
     * Load the certificate with the first connection instead of at the start. Saves time when one process runs many nodes, but hides
     * an invalid certificate until then.
     */
    readonly loadsCertificateLazily?: boolean;
    /** How many renewals of the certificate have failed. Default: none. */
    readonly renewalErrors?: () => number;
    /** The CA that signs client certificates. */
    readonly clientCaPem: string;
    /**
     * Common names of the clients that may do everything. Default: all clients with a certificate of the CA. The API
     * decides about others.
     */
    readonly allowedClients?: readonly string[];
  };
  /** The certificate with which the node connects to the API. Absent in a process that contains the API. */
  readonly clientCertificate?: {
    readonly current: () => { readonly certificatePem: string };
    readonly renewalErrors: () => number;
  };
  /** The port to report in the Node's status if the server of another agent serves this node. */
  readonly announcedPort?: number;
  /**
   * Whether containers use this host's file system: the agent then creates volumes, resolv.conf, hosts and termination
   * logs. False for simulated pods. Default true.
   */
  readonly usesHostFilesystem?: boolean;
  /** Whether the agent can connect to pods, as network probes need. False for simulated pods. Default true. */
  readonly reachesPods?: boolean;
  /**
   * Thresholds for the removal of unused images, if the runtime manages its own images. Default: starts at 85 % disk
   * usage, stops at 80 %.
   */
  readonly imageGarbage?: Partial<GarbagePolicy>;
  /** Whether pods with the pull policy Always use an image that was built or loaded here. Default false. */
  readonly prefersLocalImages?: boolean;
  /** Whether it takes snapshots of local volumes, which needs root. Default false. */
  readonly takesVolumeSnapshots?: boolean;
  /** The gateways that serve uploaded images, with the node's current credentials. Only in a cluster of servers. */
  readonly gateways?: () => readonly ServerAccess[];
  /** Thresholds of node-pressure eviction. Absent, and for simulated pods: there is none. */
  readonly eviction?: EvictionPolicy;
  /** Space for rotated logs that the log service has not stored yet. Default 1 GiB. */
  readonly logBufferBytes?: number;
  readonly heldPods?: HeldPods;
}

/** The pods that may not start a sandbox or container for now, by UID. After a pod is released, call `PodControl.wake`. */
export interface HeldPods {
  has(uid: string): boolean;
}

export type NodeConfig = ReturnType<typeof withDefaults>;

export function withDefaults(config: NodeAgentConfig) {
  return {
    ...config,
    clusterDomain: config.clusterDomain ?? 'cluster.local',
    maxPods: config.maxPods ?? 110,
    usesHostFilesystem: config.usesHostFilesystem ?? true,
    reachesPods: config.reachesPods ?? true,
    imageGarbage: {
      ...defaultGarbagePolicy,
      ...config.imageGarbage,
      // Only in a cluster of servers: the engine of a local cluster is the developer's own.
      ...(config.gateways && { engineRecordsFile: path.join(config.dataDir, 'nodes', config.nodeName, 'images.json') }),
    },
    /** The node's files, in the layout of the kubelet's directory: `plugins`, `plugins_registry`, `pods/<uid>/volumes`. */
    directory: path.join(config.dataDir, 'nodes', config.nodeName),
    /** See `redirectKubeletPath`. */
    kubeletDirectory: '/var/lib/kubelet',
    /** The directory that `/logs/` serves. */
    systemLogs: config.usesHostFilesystem === false ? undefined : '/var/log',
  };
}
