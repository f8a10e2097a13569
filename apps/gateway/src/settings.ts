import { scaleTimeout } from '#machinery';
import { natsSettings, type SettingsTable, wiring } from '#process';
import { admissionSettings } from './admission/settings';
import { auditSettings } from './api/audit/settings';
import { oidcUserSettings } from './auth/authn/oidc-settings';
import { encryptionSettings } from './storage/encryption/settings';

/** The process's settings from environment variables. */
export const settings = {
  ...natsSettings,
  SERVICE_CIDR: {
    kind: 'cidrs',
    default: '10.96.0.0/16',
    help: 'address range of Services; its first address belongs to default/kubernetes',
  },
  FEATURE_GATES: {
    kind: 'list',
    optional: true,
    absent: 'defaults of Kubernetes',
    help: 'features to turn on: HPAScaleToZero=true',
  },
  ENABLE_ADMISSION_PLUGINS: {
    kind: 'list',
    optional: true,
    absent: 'defaults of Kubernetes',
    help: 'admission plugins to turn on: ExtendedResourceToleration',
  },
  ...admissionSettings,
  EVENT_TTL: { kind: 'duration', default: '1h', help: 'how long Events are kept; 0: until they are deleted' },
  STORE_HISTORY: { kind: 'duration', default: '5m', help: 'how long the store keeps old revisions; at least 5s' },
  NODE_PORT_RANGE: { kind: 'range', default: '30000-32767', help: 'port range of node ports' },
  SERVICE_ACCOUNT_ISSUER: {
    kind: 'string',
    default: 'https://kubernetes.default.svc.cluster.local',
    help: 'issuer and default audience of service account tokens',
  },
  SERVICE_ACCOUNT_OTHER_ISSUERS: {
    kind: 'list',
    optional: true,
    absent: 'none',
    help: 'issuers and audiences that are accepted too, so that tokens stay valid when SERVICE_ACCOUNT_ISSUER changes',
  },
  SERVICE_ACCOUNT_JWKS_URI: {
    kind: 'url',
    optional: true,
    absent: "the gateway's /openid/v1/jwks",
    help: 'public URL of the keys of service account tokens, for the discovery document',
  },
  SERVICE_ACCOUNT_ALGORITHM: {
    kind: 'choice',
    choices: ['ES256', 'RS256'],
    default: 'ES256',
    help: 'signature of new service account tokens; tokens with the other one stay valid',
  },
  ...oidcUserSettings,
  MAX_REQUESTS_INFLIGHT: {
    kind: 'integer',
    default: '400',
    help: 'its sum with MAX_MUTATING_REQUESTS_INFLIGHT is the number of requests that may run at once',
  },
  MAX_MUTATING_REQUESTS_INFLIGHT: { kind: 'integer', default: '200', help: 'added to MAX_REQUESTS_INFLIGHT' },
  GATEWAY_WORKERS: {
    kind: 'count',
    bounds: [0, 64],
    default: '0',
    help: 'additional processes that serve the API on the same port; auto, the default of nestor up: started when one is not enough',
  },
  ...auditSettings,
  ...encryptionSettings,
  UPLOADS_RETENTION: { kind: 'duration', default: '10m', help: 'how long unused versions of uploaded images are kept' },
  UPLOADS_LIMIT: {
    kind: 'integer',
    default: '20480',
    help: 'MiB of compressed images that a namespace can upload to `nestor server`',
  },
  SHUTDOWN_DELAY: {
    kind: 'duration',
    default: '0s',
    help: 'how long /readyz fails before connections are closed, so that load balancers can react',
  },
  ...wiring({
    STORE_ENDPOINTS: { kind: 'urls', help: "URLs of the store's members, all with https: or all with http:" },
    REPLICA: { kind: 'string', optional: true, help: 'name of this server' },
    SERVERS_FILE: {
      kind: 'path',
      optional: true,
      absent: 'fixed servers',
      help: 'list of servers that `nestor server` maintains; the gateway follows it, and reports it to components',
    },
    UPLOADS_DIR: {
      kind: 'path',
      optional: true,
      absent: 'no uploads',
      help: 'directory for the layers of uploaded images',
    },
    SERVES_RELEASES: {
      kind: 'bool',
      isWiring: true,
      default: 'false',
      help: 'whether a release-controller runs, so that nestor compose up can leave its releases to it',
    },
    RESERVED_PORTS: { kind: 'list', optional: true, help: 'ports of the server that no workload gets: 80/TCP' },
    VIRTUAL_ADDRESS: { kind: 'ip', optional: true, help: 'virtual address of the servers' },
    BALANCES_ON_NODES: { kind: 'bool', default: 'true', help: 'whether load balancers have the addresses of nodes' },
    GATEWAY_URLS: {
      kind: 'urls',
      optional: true,
      absent: 'a missing gateway is not noticed',
      help: 'all gateways of the cluster; one that does not respond is a problem',
    },
    RUNS_IN_COMPOSE: {
      kind: 'bool',
      default: 'false',
      help: 'whether the components are services of docker-compose.yml, so that problems can name the command that restarts one',
    },
    SUPERVISOR_PORT: {
      kind: 'integer',
      optional: true,
      absent: 'no tunnel to the dashboard',
      help: 'port of the supervisors of the servers in SERVERS_FILE',
    },
    STORE_CA_FILE: {
      kind: 'file',
      optional: true,
      absent: 'TLS_CA_FILE',
      help: "CA certificate of the store's members",
    },
    LISTEN_ADDRESS: { kind: 'address', default: '0.0.0.0:6443', help: 'address on which the API is served over HTTPS' },
    LOOPBACK_ALIAS: {
      kind: 'ip',
      optional: true,
      absent: 'none',
      help: 'nodes and endpoints of kube-system with this address are reached on 127.0.0.1',
    },
    ADVERTISE_ADDRESS: {
      kind: 'ip',
      optional: true,
      absent: "listen address, or the machine's first address",
      help: 'address on which pods reach this gateway',
    },
    SERVING_CERT_FILE: { kind: 'file', help: 'serving certificate' },
    SERVING_KEY_FILE: { kind: 'file', help: 'private key of SERVING_CERT_FILE' },
    CLIENT_CA_FILE: { kind: 'file', help: 'CA that authenticates client certificates' },
    SERVICE_ACCOUNT_KEY_FILE: { kind: 'file', help: 'private key that signs service account tokens' },
    NATS_ADVERTISE_URL: {
      kind: 'urls',
      optional: true,
      absent: 'NATS_URL',
      needs: 'NATS_ACCOUNT_SEED_FILE',
      help: 'NATS servers as other machines reach them, reported to components',
    },
    NATS_ACCOUNT_SEED_FILE: {
      kind: 'file',
      optional: true,
      absent: 'NATS on loopback, without credentials',
      help: 'seed of the NATS account that signs the credentials of components',
    },
    KUBELET_CA_FILE: {
      kind: 'file',
      optional: true,
      needs: 'KUBELET_CLIENT_CERT_FILE',
      help: "CA of the node agents' serving certificates",
    },
    KUBELET_CLIENT_CERT_FILE: {
      kind: 'file',
      optional: true,
      absent: 'no logs, exec or port-forward',
      needs: 'KUBELET_CLIENT_KEY_FILE',
      help: 'client certificate for node agents',
    },
    KUBELET_CLIENT_KEY_FILE: {
      kind: 'file',
      optional: true,
      needs: 'KUBELET_CLIENT_CERT_FILE',
      help: 'private key of KUBELET_CLIENT_CERT_FILE',
    },
    PROXY_CLIENT_CERT_FILE: {
      kind: 'file',
      optional: true,
      absent: 'extension API servers treat requests as anonymous',
      needs: 'REQUESTHEADER_CLIENT_CA_FILE',
      help: 'client certificate for extension API servers',
    },
    PROXY_CLIENT_KEY_FILE: {
      kind: 'file',
      optional: true,
      needs: 'PROXY_CLIENT_CERT_FILE',
      help: 'private key of PROXY_CLIENT_CERT_FILE',
    },
    REQUESTHEADER_CLIENT_CA_FILE: {
      kind: 'file',
      optional: true,
      needs: 'PROXY_CLIENT_KEY_FILE',
      help: 'CA of PROXY_CLIENT_CERT_FILE; it must sign no other certificates',
    },
    LEASE_DURATION: {
      kind: 'duration',
      default: `${scaleTimeout(5)}s`,
      help: 'how long gateways wait before they replace a silent publisher of events',
    },
  }),
} as const satisfies SettingsTable;
