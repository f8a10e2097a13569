import { scaleTimeout } from '#machinery';
import { type SettingsTable, wiring } from '#process';

/** Settings from the environment. */
export const settings = {
  STORE_QUOTA_BYTES: {
    kind: 'integer',
    default: '2147483648',
    help: 'size of all keys and values above which the store refuses writes (NOSPACE alarm)',
  },
  STORE_ENDS_QUOTA_ALARM: {
    kind: 'bool',
    default: 'false',
    help: "whether a member disarms the NOSPACE alarm once the data is below 90 % of its quota; on in Nestor's own clusters",
  },
  STORE_SNAPSHOT_BYTES: {
    kind: 'integer',
    default: '33554432',
    help: 'log size that triggers a snapshot; half of it is kept for slow followers',
  },
  STORE_MAX_REQUEST_BYTES: {
    kind: 'integer',
    default: '1572864',
    help: 'maximum size of keys and values in a request; 4194304 for the largest API objects',
  },
  STORE_HEARTBEAT_INTERVAL: {
    kind: 'duration',
    default: `${scaleTimeout(100)}ms`,
    needs: 'STORE_INITIAL_CLUSTER',
    help: "time between a leader's heartbeats",
  },
  STORE_ELECTION_TIMEOUT: {
    kind: 'duration',
    default: `${scaleTimeout(1)}s`,
    needs: 'STORE_INITIAL_CLUSTER',
    help: 'how long followers wait for a heartbeat before they start an election',
  },
  ...wiring({
    STORE_DATA_DIR: { kind: 'string', help: 'directory of the state, on a local disk; created if missing' },
    STORE_RESERVE_FILE: {
      kind: 'string',
      optional: true,
      help: 'file on the disk of STORE_DATA_DIR that holds 8 MiB for small writes when the disk is full',
    },
    LISTEN_ADDRESS: { kind: 'address', default: '127.0.0.1:2379', help: "address of etcd v3's API (gRPC and JSON)" },
    SERVING_CERT_FILE: {
      kind: 'file',
      optional: true,
      absent: 'no TLS, loopback addresses only',
      help: 'serving certificate',
    },
    SERVING_KEY_FILE: { kind: 'file', optional: true, help: 'private key of SERVING_CERT_FILE' },
    CLIENT_CA_FILE: { kind: 'file', optional: true, help: 'CA whose clients may connect' },
    CLIENT_ALLOWED_NAMES: {
      kind: 'list',
      optional: true,
      absent: 'any name',
      help: 'allowed common names of client certificates',
    },
    STORE_NAME: { kind: 'string', default: 'store', help: 'name of this member in STORE_INITIAL_CLUSTER' },
    STORE_INITIAL_CLUSTER: {
      kind: 'list',
      optional: true,
      absent: 'a single member that others cannot join',
      help: 'all members, including this one, as name=peer URL',
    },
    STORE_INITIAL_CLUSTER_STATE: {
      kind: 'choice',
      choices: ['new', 'existing'],
      default: 'new',
      needs: 'STORE_INITIAL_CLUSTER',
      help: 'new: bootstrap a cluster; existing: join one. Used at the first start only',
    },
    STORE_INITIAL_CLUSTER_TOKEN: {
      kind: 'string',
      default: 'nestor',
      needs: 'STORE_INITIAL_CLUSTER',
      help: 'distinguishes clusters that are bootstrapped with the same peer URLs',
    },
    STORE_PEER_LISTEN_ADDRESS: {
      kind: 'address',
      default: '127.0.0.1:2380',
      needs: 'STORE_INITIAL_CLUSTER',
      help: 'address on which other members connect',
    },
    STORE_PEER_URLS: {
      kind: 'urls',
      optional: true,
      absent: 'those in STORE_INITIAL_CLUSTER',
      needs: 'STORE_INITIAL_CLUSTER',
      help: 'URLs on which other members reach this one',
    },
    STORE_CLIENT_URLS: {
      kind: 'urls',
      optional: true,
      absent: 'LISTEN_ADDRESS',
      needs: 'STORE_INITIAL_CLUSTER',
      help: 'URLs on which clients reach this member, shown in member lists',
    },
    PEER_CERT_FILE: {
      kind: 'file',
      optional: true,
      absent: 'no TLS, loopback addresses only',
      needs: 'STORE_INITIAL_CLUSTER',
      help: 'certificate for connections between members, as server and client',
    },
    PEER_KEY_FILE: { kind: 'file', optional: true, help: 'private key of PEER_CERT_FILE' },
    PEER_CA_FILE: { kind: 'file', optional: true, help: "CA of the members' certificates" },
    PEER_ALLOWED_NAMES: {
      kind: 'list',
      optional: true,
      absent: 'any name',
      needs: 'PEER_CERT_FILE',
      help: "allowed common names of members' certificates",
    },
  }),
} as const satisfies SettingsTable;
