import { join } from 'node:path';
import { type Bus } from '#bus';
import { type RenewedKeyPair } from '#pki';
import { type PostgresServer, serverFromSettings } from '#postgres';
import {
  type busSettings,
  type ComponentDependencies,
  type databaseSettings,
  type Settings,
  SettingsError,
} from '#process';
import { type settings } from './settings';

export interface DashboardConfig {
  readonly host: string;
  readonly port: number;
  /** Set if the browser is outside of this process's network. */
  readonly publishPort?: ComponentDependencies['publishPort'];
  /** Certificate for browsers. */
  readonly keyPair: RenewedKeyPair;
  /** Credentials of sessions are encrypted with a key that is derived from this one. */
  readonly sessionSecret: string;
  /** `https://localhost:8443`. Absent: the page is at the host name that the browser asks for. */
  readonly publicUrl?: string;
  /** The listener for the ingress. `pem` has its key, its certificate and the CA of its clients. */
  readonly ingress?: { readonly host: string; readonly port: number; readonly pem: string };
  readonly clusterName: string;
  /** Whether the cluster was created with `nestor server init`. */
  readonly hasServers: boolean;
  /** False if browsers reach only the dashboard's own port. */
  readonly forwardsPorts: boolean;
  /** URLs of gateways. */
  readonly apiServers: readonly string[];
  /** CA of the gateways' certificates. */
  readonly caPem: string;
  readonly database: PostgresServer;
  /** Node agents publish their usage there, and services respond to surveys. */
  readonly bus: Pick<Bus, 'publish' | 'subscribe'>;
  /** Absent: users of an OpenID Connect issuer cannot sign in. */
  readonly oidc?: {
    readonly issuerUrl: string;
    readonly caPem?: string;
    readonly clientId: string;
    readonly clientSecret?: string;
    readonly scopes: readonly string[];
  };
  /** How long the parts of the history are kept. */
  readonly retention: { readonly eventsMs: number; readonly changesMs: number; readonly metricsMs: number };
  /** The bundled page. */
  readonly pageDirectory: string;
}

type Values = Settings<typeof settings & typeof databaseSettings & Pick<typeof busSettings, 'API_SERVERS'>>;

/** @throws SettingsError if there is no database, certificate or API server */
export function dashboardConfig(values: Values, dependencies: ComponentDependencies): DashboardConfig {
  const { LISTEN_ADDRESS, PUBLIC_URL, CLUSTER_NAME, SERVING_CERT_FILE, SERVING_KEY_FILE, API_SERVERS } = values;
  const database = serverFromSettings(values) ?? dependencies.postgres;
  const { serving } = dependencies;
  if (serving === undefined || API_SERVERS === undefined) {
    throw new SettingsError(['The dashboard needs API_SERVERS, TLS_CA_FILE, TLS_CERT_FILE and TLS_KEY_FILE.']);
  }
  if (database === undefined) throw new SettingsError(['DATABASE_URL is not set: the dashboard needs PostgreSQL.']);
  if ((SERVING_CERT_FILE === undefined) !== (SERVING_KEY_FILE === undefined)) {
    throw new SettingsError(['SERVING_CERT_FILE and SERVING_KEY_FILE must be given together.']);
  }
  const { PROXY_LISTEN_ADDRESS: proxyAddress, PROXY_KEY_FILE: pem = '' } = values;
  if (!proxyAddress !== !pem)
    throw new SettingsError(['PROXY_LISTEN_ADDRESS and PROXY_KEY_FILE must be given together.']);
  return {
    ...LISTEN_ADDRESS,
    ingress: proxyAddress && { ...proxyAddress, pem },
    publishPort: dependencies.publishPort,
    keyPair:
      SERVING_CERT_FILE === undefined || SERVING_KEY_FILE === undefined
        ? serving.keyPair
        : { certificatePem: SERVING_CERT_FILE, keyPem: SERVING_KEY_FILE, onRenewed: () => () => undefined },
    sessionSecret: serving.keyPair.keyPem,
    ...(PUBLIC_URL === undefined ? {} : { publicUrl: PUBLIC_URL }),
    clusterName: CLUSTER_NAME,
    hasServers: values.RUNS_ON_SERVER,
    forwardsPorts: PUBLIC_URL === undefined && !values.RUNS_IN_COMPOSE,
    apiServers: API_SERVERS,
    caPem: serving.caPem,
    database,
    bus: dependencies.bus,
    ...(values.OIDC_ISSUER_URL === undefined || values.OIDC_CLIENT_ID === undefined
      ? {}
      : {
          oidc: {
            issuerUrl: values.OIDC_ISSUER_URL,
            caPem: values.OIDC_CA_FILE,
            clientId: values.OIDC_CLIENT_ID,
            clientSecret: values.OIDC_CLIENT_SECRET_FILE?.trim(),
            scopes: values.OIDC_SCOPES,
          },
        }),
    retention: {
      eventsMs: values.EVENT_RETENTION,
      changesMs: values.CHANGE_RETENTION,
      metricsMs: values.METRICS_RETENTION,
    },
    pageDirectory: join(__dirname, '../ui'),
  };
}
