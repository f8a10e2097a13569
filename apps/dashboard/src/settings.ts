import { oidcSettings, type SettingsTable } from '#process';

/** Settings from the environment. */
export const settings = {
  LISTEN_ADDRESS: {
    kind: 'address',
    default: '0.0.0.0:8443',
    help: 'HTTPS address of the dashboard; nestor up and nestor server default to 127.0.0.1:8443',
  },
  PUBLIC_URL: {
    kind: 'url',
    optional: true,
    absent: 'the address that the browser uses',
    help: 'URL of the page, if a proxy in front of it changes the host name',
  },
  PROXY_LISTEN_ADDRESS: {
    kind: 'address',
    optional: true,
    isWiring: true,
    help: 'second HTTPS address, for the ingress',
  },
  PROXY_KEY_FILE: {
    kind: 'file',
    optional: true,
    isWiring: true,
    help: 'key, certificate and client CA of PROXY_LISTEN_ADDRESS',
  },
  CLUSTER_NAME: { kind: 'string', default: 'nestor', help: 'name of the cluster on the page' },
  RUNS_ON_SERVER: {
    kind: 'bool',
    default: 'false',
    isWiring: true,
    help: 'whether the cluster has servers, so that the page offers their backups and volumes',
  },
  RUNS_IN_COMPOSE: {
    kind: 'bool',
    default: 'false',
    isWiring: true,
    help: 'whether this is a service of docker-compose.yml, which publishes one port, so that the page offers no port forwarding',
  },
  ...oidcSettings,
  OIDC_CLIENT_SECRET_FILE: {
    kind: 'file',
    optional: true,
    absent: 'a public client',
    help: 'file with the client secret at the issuer',
  },
  OIDC_SCOPES: {
    kind: 'list',
    default: 'profile,email,offline_access',
    help: 'scopes to request from the issuer, besides openid',
  },
  EVENT_RETENTION: { kind: 'duration', default: '720h', help: 'how long events are kept' },
  CHANGE_RETENTION: { kind: 'duration', default: '2160h', help: 'retention of the change history' },
  METRICS_RETENTION: { kind: 'duration', default: '336h', help: 'how long the usage of pods and nodes is kept' },
  SERVING_CERT_FILE: {
    kind: 'file',
    optional: true,
    absent: "issued by the cluster's CA",
    help: 'serving certificate of the dashboard',
  },
  SERVING_KEY_FILE: { kind: 'file', optional: true, help: 'private key of SERVING_CERT_FILE' },
} as const satisfies SettingsTable;
