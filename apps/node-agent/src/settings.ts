import { hostname } from 'node:os';
import { nodeNameOf } from '#machinery';
import { busSettings, type Settings, type SettingsTable, wiring } from '#process';
import { nodeSettings } from './node-settings';

/** Settings of the process, from its environment. */
export const settings = {
  ...busSettings,
  NODE_NAME: { kind: 'string', optional: true, absent: 'host name', help: 'name of the node' },
  NODE_IP: { kind: 'ip', optional: true, absent: "the machine's first address", help: 'address of the node' },
  NODES: {
    kind: 'integer',
    default: '1',
    help: 'number of nodes; additional ones are named NODE_NAME-1, NODE_NAME-2 …',
  },
  RUNTIME: {
    kind: 'choice',
    choices: ['docker', 'native', 'fake'],
    default: 'docker',
    help: 'container runtime: docker, native (no engine needed) or fake (simulated)',
  },
  HOST_ROOT: {
    kind: 'path',
    optional: true,
    help: "for an agent in a container: where it sees the host's root directory, to check and create hostPath volumes",
  },
  CLUSTER_CIDR: { kind: 'cidrs', default: '10.244.0.0/16', help: 'address range of all pods' },
  SERVICE_CIDR: { kind: 'cidrs', default: '10.96.0.0/16', help: 'address range of all Services' },
  CLUSTER_DNS: {
    kind: 'ip',
    optional: true,
    absent: 'pods use the name servers of the node',
    help: 'cluster IP of the DNS Service',
  },
  CLUSTER_DOMAIN: { kind: 'string', default: 'cluster.local', help: 'DNS zone of Services and pods' },
  SERVICE_PROXY: {
    kind: 'bool',
    default: 'true',
    help: 'whether Services are reachable from this machine and its pods, and NetworkPolicies apply to them. One agent of a machine does this',
  },
  ...nodeSettings,
  LOGS_BUFFER: {
    kind: 'integer',
    default: '1024',
    help: 'space for rotated logs that the log service has not stored yet, in MiB, for each node. If it is used up, the oldest lines are lost',
  },
  NODE_LEASE_DURATION_SECONDS: {
    kind: 'integer',
    bounds: [4, 40],
    optional: true,
    absent: '40, and 10 in a cluster of `nestor server`',
    help: 'the node sends four heartbeats in this time. Below 40, it is unreachable when it has been silent for that long',
  },
  SHUTDOWN_GRACE_PERIOD: {
    kind: 'duration',
    default: '0s',
    help: 'time for pods to end when systemd shuts the machine down, less than SHUTDOWN_TIMEOUT; 0s: they are not ended',
  },
  SHUTDOWN_GRACE_PERIOD_CRITICAL_PODS: {
    kind: 'duration',
    default: '0s',
    help: 'part of SHUTDOWN_GRACE_PERIOD for critical pods, which end last',
  },
  OVERLAY: {
    kind: 'choice',
    choices: ['vxlan', 'wireguard', 'host-gw', 'none'],
    default: 'vxlan',
    help: 'transport to pods of other machines, the same on all nodes',
  },
  ...wiring({
    DATA_DIR: {
      kind: 'string',
      default: '/var/lib/nestor',
      help: "directory of the pods' files; must have the same path on the container engine's host",
    },
    RESERVED_PORTS: { kind: 'list', optional: true, help: 'ports of the server that no workload gets: 80/TCP' },
    VIRTUAL_ADDRESS: { kind: 'ip', optional: true, help: 'virtual address of the servers' },
    RELAY_ADDRESS: { kind: 'ip', optional: true, help: 'address at which workers behind NAT reach this server' },
    NAT_UPLINK: { kind: 'string', optional: true, help: 'on a worker behind NAT: the interface to the servers' },
    TRUSTED_NETWORKS: { kind: 'networks', optional: true, help: 'sources besides nodes that may reach pods' },
    RUNS_ON_SERVER: {
      kind: 'bool',
      default: 'false',
      help: 'whether the machine also runs the control plane, which raises the default of KUBE_RESERVED',
    },
    EXTERNAL_KUBELET: {
      kind: 'bool',
      default: 'false',
      help: "whether upstream's kubelet runs the pods, and the agent only their network; nestor node join --kubelet sets it",
    },
    CLUSTER_NAME: {
      kind: 'string',
      default: 'nestor',
      help: 'distinguishes networks, containers and packet filter rules of clusters on one machine',
    },
    LISTEN_ADDRESS: {
      kind: 'address',
      default: '0.0.0.0:10250',
      help: 'address for logs, exec, port-forward and statistics; port 0 for several nodes',
    },
    BOOTSTRAP_TOKEN_FILE: {
      kind: 'file',
      optional: true,
      help: 'bootstrap token for the first start; later the certificate in DATA_DIR/identity is used',
    },
    CA_HASH: {
      kind: 'string',
      optional: true,
      help: "sha256:… hash of the cluster CA's public key, to verify the gateways without TLS_CA_FILE",
    },
    SERVING_CERT_FILE: {
      kind: 'file',
      optional: true,
      absent: 'requested from the cluster',
      help: 'serving certificate',
    },
    SERVING_KEY_FILE: { kind: 'file', optional: true, help: 'private key of SERVING_CERT_FILE' },
    CLIENT_CA_FILE: {
      kind: 'file',
      optional: true,
      absent: 'TLS_CA_FILE, or the CA received when joining',
      help: 'CA whose clients may connect',
    },
  }),
} as const satisfies SettingsTable;

/** The machine's host name in the form of a node name. */
export const machineName = (): string => nodeNameOf(hostname());

export type AgentSettings = Settings<typeof settings>;

export function nodeNamesOf({
  NODE_NAME: first = machineName(),
  NODES,
}: Pick<AgentSettings, 'NODE_NAME' | 'NODES'>): string[] {
  return Array.from({ length: NODES }, (_, index) => (index === 0 ? first : `${first}-${index}`));
}
