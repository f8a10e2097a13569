import { scaleTimeout } from '#machinery';
import { type SettingsTable, wiring } from './settings';

export const processSettings = {
  LOG_LEVEL: {
    kind: 'choice',
    choices: ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'],
    default: 'info',
    help: 'minimum level of log messages',
  },
  HEALTH_ADDRESS: {
    kind: 'address',
    default: '127.0.0.1:0',
    help: 'address for /livez, /readyz, /healthz, /metrics and /debug over HTTP; the port is logged',
  },
  SHUTDOWN_TIMEOUT: {
    kind: 'duration',
    default: '30s',
    help: 'time limit for a clean stop, after which the process exits with an error',
  },
} as const satisfies SettingsTable;

/** Settings of every process that connects to the bus. */
export const natsSettings = wiring({
  NATS_URL: {
    kind: 'urls',
    optional: true,
    absent: 'reported by the gateways, else nats://127.0.0.1:4222',
    help: 'servers of the NATS cluster',
  },
  TLS_CA_FILE: { kind: 'file', optional: true, help: 'CA certificate of the cluster' },
  TLS_CERT_FILE: { kind: 'file', optional: true, needs: 'TLS_KEY_FILE', help: 'client certificate of this component' },
  TLS_KEY_FILE: { kind: 'file', optional: true, needs: 'TLS_CERT_FILE', help: 'private key of TLS_CERT_FILE' },
});

/** Settings of every process that connects to gateways. */
export const busSettings = {
  ...natsSettings,
  API_SERVERS: {
    kind: 'urls',
    optional: true,
    absent: 'NATS without credentials',
    isWiring: true,
    help: 'URLs of gateways, which issue credentials for NATS to clients with a certificate',
  },
} as const satisfies SettingsTable;

/** Settings of every component with leader election, as upstream's `--leader-elect-*`. */
export const electionSettings = {
  LEASE_DURATION: {
    kind: 'duration',
    default: `${scaleTimeout(15)}s`,
    help: 'how long other replicas wait after the last renewal before one of them takes over',
  },
  RENEW_DEADLINE: {
    kind: 'duration',
    default: `${scaleTimeout(10)}s`,
    help: 'how long a leader keeps leading without a renewal; less than LEASE_DURATION',
  },
  RETRY_PERIOD: {
    kind: 'duration',
    default: `${scaleTimeout(2)}s`,
    help: 'time between attempts to acquire or renew the lease',
  },
  ONLY_REPLICA: {
    kind: 'bool',
    default: 'false',
    help: 'no other replica could take over, so the leader renews its lease only in every fourth RETRY_PERIOD',
    isWiring: true,
  },
  SHARED_ELECTION: {
    kind: 'bool',
    default: 'false',
    help: 'elect one leader for all components of the process that set this; each replica must run the same components',
    isWiring: true,
  },
} as const satisfies SettingsTable;

/** Settings of every component that `electedComponent` declares. */
export const controllerSettings = { ...busSettings, ...electionSettings } as const satisfies SettingsTable;

/** Settings of every component that serves APIs to gateways (`#serving/extension-server`). */
export const extensionServerSettings = wiring({
  LISTEN_ADDRESS: { kind: 'address', default: '0.0.0.0:0', help: 'address to serve APIs on, over HTTPS' },
  ADVERTISE_ADDRESS: {
    kind: 'ip',
    optional: true,
    absent: "the machine's first address",
    help: 'address at which gateways reach this server',
  },
  REPLICA: {
    kind: 'string',
    optional: true,
    absent: 'host name',
    help: 'unique name of this replica, which must stay the same after a restart',
  },
});

/** Settings of every service that has a database (`#postgres`). */
export const databaseSettings = {
  DATABASE_URL: {
    kind: 'string',
    optional: true,
    absent: "a server of the cluster's own, with `nestor up`",
    help: 'PostgreSQL server, as postgres://user:password@host:5432/database?sslmode=verify-full',
  },
  DATABASE_URL_FILE: { kind: 'file', optional: true, absent: 'DATABASE_URL', help: 'file with the DATABASE_URL' },
  DATABASE_CA_FILE: {
    kind: 'file',
    optional: true,
    absent: 'public CAs',
    help: "CA of the server's certificate",
  },
  DATABASE_CERT_FILE: { kind: 'file', optional: true, help: 'client certificate for the server' },
  DATABASE_KEY_FILE: { kind: 'file', optional: true, help: 'private key of DATABASE_CERT_FILE' },
} as const satisfies SettingsTable;

/** Settings of the components that know users of an OpenID Connect issuer (`#oidc`). */
export const oidcSettings = {
  OIDC_ISSUER_URL: {
    kind: 'url',
    optional: true,
    absent: 'OIDC sign-in is off',
    help: 'HTTPS URL of the OpenID Connect issuer that signs users in',
  },
  OIDC_CLIENT_ID: {
    kind: 'string',
    optional: true,
    needs: 'OIDC_ISSUER_URL',
    help: 'OIDC client ID; ID tokens must have it as their audience',
  },
  OIDC_CA_FILE: {
    kind: 'file',
    optional: true,
    absent: 'public CAs',
    needs: 'OIDC_ISSUER_URL',
    help: "CA of the issuer's certificate",
  },
} as const satisfies SettingsTable;
