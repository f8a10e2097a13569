import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { type ObjectClient } from '#client';
import { type LeaderElector, leaseElector } from '#controller';
import { scaleTimeout } from '#machinery';
import {
  busPermissions,
  type ComponentContext,
  connectBus,
  type Declaration,
  declaredRoles,
  groupsOf,
  hostAddresses,
  type ProcessContext,
  processUser,
  type Settings,
  SettingsError,
} from '#process';
import { connectStore, type ConnectStoreOptions } from '#store';
import { type BusIdentity } from '#bus';
import { parseEnabledPlugins } from './admission/optional-plugins';
import { admissionConfig } from './admission/settings';
import { auditConfig } from './api/audit/settings';
import { issuersConfig } from './auth/authn/oidc-settings';
import { gatewayBusIdentity } from './transport/bus/gateway-identity';
import { type GatewayConfig } from './config';
import { encryptionConfig } from './storage/encryption/settings';
import { parseFeatureGates } from './feature-gates';
import { type GatewayDependencies } from './gateway';
import { type ClusterParts } from './core/cluster-parts';
import { readServerUrls } from './core/server-urls';
import { type settings as table } from './settings';

type Process = ProcessContext<typeof table>;

export type ClusterConnections = Pick<GatewayDependencies, 'store' | 'bus' | 'publisherElector' | 'parts'>;

/** Listen on all addresses of the machine. */
const ANY = '0.0.0.0';

/** Connects a separate process to the bus and the store. */
export async function connectGateway(
  process: Process,
  components: readonly Declaration[],
): Promise<ClusterConnections> {
  const bus = await connectBus(process, { bus: await busIdentity(process) });
  let servers = 0;
  const onServer = serverStoreOptions(process, (count) => (servers = count));
  const store = await connectStore({ ...storeOptions(process), ...onServer });
  process.add({ name: 'store connection', stop: () => store.close() });
  return {
    store,
    bus,
    publisherElector: (client) => publisherElector(process, client, () => servers === 1),
    parts: describeParts(process, components),
  };
}

function describeParts(process: Process, components: readonly Declaration[]): ClusterParts {
  const { NATS_URL: brokers, GATEWAY_URLS: gateways, RUNS_IN_COMPOSE: isCompose } = process.settings;
  // While servers are upgraded, an older one may lead, which has no release controller. Their supervisors report missing processes.
  const expectsReleases = process.settings.SERVES_RELEASES && process.settings.SERVERS_FILE === undefined;
  const expected = expectsReleases ? ['cluster', 'servers'] : ['cluster'];
  const controllers = components
    .filter(({ isElected }) => isElected)
    .map(({ name, runsIn = ['cluster'] }) => ({ name, isOptional: !runsIn.some((kind) => expected.includes(kind)) }));
  return { storeMembers: () => storeOptions(process), brokers, gateways, controllers, isCompose };
}

/** On a server the gateway uses the local member while that runs, so that the failure of another machine does not interrupt its requests. */
function serverStoreOptions({ settings }: Process, onServers: (count: number) => void): Partial<ConnectStoreOptions> {
  const {
    SERVERS_FILE: file,
    STORE_ENDPOINTS: [own = ''],
  } = settings;
  if (file === undefined) return {};
  const readEndpoints = async (): Promise<string[]> => {
    const urls = await readServerUrls(file, own);
    onServers(urls.length);
    return urls;
  };
  return {
    prefersFirstEndpoint: true,
    keepAliveMs: scaleTimeout(3_000),
    restartMs: scaleTimeout(20_000),
    readEndpoints,
  };
}

export function storeOptions({ settings, keyPair, clock, random, logger }: Process): ConnectStoreOptions {
  const caPem = settings.STORE_CA_FILE ?? settings.TLS_CA_FILE;
  const { STORE_ENDPOINTS: endpoints } = settings;
  return {
    endpoints,
    clock,
    random,
    logger,
    ...(caPem === undefined ? {} : { tls: { caPem, ...keyPair('TLS_CERT_FILE', 'TLS_KEY_FILE') } }),
  };
}

/** @throws SettingsError */
export function gatewayConfig(
  settings: Settings<typeof table>,
  { keyPair }: ComponentContext,
  components: readonly Declaration[],
): GatewayConfig {
  const actsAs = busPermissions(components);
  const { host, port } = settings.LISTEN_ADDRESS;
  const kubeletClient = keyPair('KUBELET_CLIENT_CERT_FILE', 'KUBELET_CLIENT_KEY_FILE');
  const proxyClient = keyPair('PROXY_CLIENT_CERT_FILE', 'PROXY_CLIENT_KEY_FILE');
  const { REQUESTHEADER_CLIENT_CA_FILE: proxyCa } = settings;
  const agentCa = settings.KUBELET_CA_FILE ?? settings.CLIENT_CA_FILE;
  const { SERVICE_ACCOUNT_ISSUER: issuer, SERVICE_ACCOUNT_OTHER_ISSUERS: otherIssuers = [] } = settings;
  const accountSeed = settings.NATS_ACCOUNT_SEED_FILE?.trim();
  const address = settings.ADVERTISE_ADDRESS ?? (host === ANY ? (hostAddresses()[0] ?? '127.0.0.1') : host);
  const { RESERVED_PORTS: reservedPorts, VIRTUAL_ADDRESS: virtualAddress } = settings;
  const { SERVERS_FILE: file, SUPERVISOR_PORT: supervisorPort, UPLOADS_DIR: directory, REPLICA: name } = settings;
  if (directory !== undefined && (file === undefined || kubeletClient === undefined))
    throw new SettingsError(['UPLOADS_DIR needs SERVERS_FILE and KUBELET_CLIENT_CERT_FILE.']);
  if (settings.STORE_HISTORY < 5_000) throw new SettingsError(['STORE_HISTORY must be at least 5s.']);
  const cluster = file === undefined ? undefined : { file, gateway: `https://${address}:${port}` };
  const limits = { limitBytes: settings.UPLOADS_LIMIT * 2 ** 20, unusedMs: settings.UPLOADS_RETENTION };
  const agents = kubeletClient === undefined ? undefined : () => ({ ...kubeletClient, caPem: agentCa });
  return {
    host,
    port,
    tls: {
      certificatePem: settings.SERVING_CERT_FILE,
      keyPem: settings.SERVING_KEY_FILE,
      ...keyPair('SERVING_CERT_FILE', 'SERVING_KEY_FILE'),
      clientCaPem: settings.CLIENT_CA_FILE,
    },
    advertise: { address },
    loopbackAlias: settings.LOOPBACK_ALIAS,
    serviceCidrs: settings.SERVICE_CIDR,
    nodePortRange: settings.NODE_PORT_RANGE,
    storeHistoryMs: settings.STORE_HISTORY,
    eventTtlMs: settings.EVENT_TTL,
    serviceAccounts: {
      issuer,
      otherIssuers,
      jwksUri: settings.SERVICE_ACCOUNT_JWKS_URI,
      keyPem: settings.SERVICE_ACCOUNT_KEY_FILE,
      usesRsa: settings.SERVICE_ACCOUNT_ALGORITHM === 'RS256',
      audiences: [...new Set([issuer, ...otherIssuers])],
    },
    supervisors: file && supervisorPort ? { file, name, own: `https://${address}:${supervisorPort}` } : undefined,
    machine: reservedPorts && { reservedPorts, virtualAddress, balancesOnNodes: settings.BALANCES_ON_NODES },
    servesReleases: settings.SERVES_RELEASES,
    ...featuresOf(settings),
    groupsOf,
    roles: declaredRoles(components),
    workers: settings.GATEWAY_WORKERS,
    requestSeats: settings.MAX_REQUESTS_INFLIGHT + settings.MAX_MUTATING_REQUESTS_INFLIGHT,
    ...(accountSeed === undefined
      ? {}
      : { bus: { accountSeed, actsAs, cluster, servers: settings.NATS_ADVERTISE_URL ?? settings.NATS_URL } }),
    shutdownDelayMs: settings.SHUTDOWN_DELAY,
    ...(agents === undefined ? {} : { agents }),
    ...(directory && cluster && { uploads: { directory, cluster, ...limits } }),
    ...(proxyClient === undefined || proxyCa === undefined
      ? {}
      : { frontProxy: { caPem: proxyCa, keyPair: () => proxyClient } }),
  };
}

/** The part of the configuration that does not depend on other processes. @throws SettingsError */
export function featuresOf(settings: Settings<typeof table>): Partial<GatewayConfig> {
  for (const name of ['AUTHENTICATION_CONFIG', 'AUDIT_WEBHOOK_CONFIG_FILE', 'ENCRYPTION_PROVIDER_CONFIG'] as const) {
    const path = settings[name];
    if (path !== undefined && !existsSync(path))
      throw new SettingsError([`${name} is ${path}, but there is no such file.`]);
  }
  return {
    featureGates: parseFeatureGates(settings.FEATURE_GATES ?? []),
    enabledPlugins: parseEnabledPlugins(settings.ENABLE_ADMISSION_PLUGINS ?? []),
    admission: admissionConfig(settings),
    ...issuersConfig(settings),
    audit: auditConfig(settings),
    encryption: encryptionConfig(settings),
  };
}

/** The gateway's identity on the bus; undefined if the bus has no identities. */
async function busIdentity(process: Process): Promise<BusIdentity | undefined> {
  const accountSeed = process.settings.NATS_ACCOUNT_SEED_FILE?.trim();
  if (accountSeed === undefined) return undefined;
  const identity = await gatewayBusIdentity({ accountSeed, user: processUser(process.name), clock: process.clock });
  process.add({ name: 'bus identity', stop: () => Promise.resolve(identity.stop()) });
  return identity;
}

/** The lease is shorter than those of controllers: two publishers do no harm, but a long time without one does. */
function publisherElector(
  { settings, clock, random, logger }: Process,
  client: ObjectClient,
  isAlone: () => boolean,
): LeaderElector {
  const { LEASE_DURATION: leaseDurationMs } = settings;
  return leaseElector({
    client,
    lease: { namespace: 'kube-system', name: 'event-publisher' },
    identity: `${hostname()}_${randomUUID()}`,
    clock,
    random,
    logger,
    leaseDurationMs,
    renewDeadlineMs: (leaseDurationMs * 2) / 3,
    retryPeriodMs: leaseDurationMs / 5,
    isAlone,
  });
}
