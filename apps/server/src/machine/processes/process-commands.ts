import { createHash } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  digestVariable,
  healthPorts,
  lastingProcesses,
  nestorProgram,
  peerUrl,
  type ProcessName,
  type ServerAddress,
  serverPorts,
  sharedProcessName,
  storeUrl,
  version,
} from '#cluster';
import { readOptionalSync } from '#host';
import { processSettings } from '#process';
import { lineageOf } from '#volumes/replicated';
import { components, electedComponents } from '../../../../components';
import { electionDefaults } from '../../../../composition';
import { type LocalServer } from '../local-server';
import { addressForClients, publicAddressOf } from '../own-address';
import { reservedPorts } from '../port-checks';
import { dashboardKeyFile } from './dashboard-key';
import { type ProcessCommand } from './supervised-process';

type Variables = Readonly<Record<string, string>>;

/**
 * Limits glibc's malloc arenas, because each arena holds freed memory back from the operating system. With the single arena
 * that the supervisor's systemd unit sets, a busy control plane would be about 8 % slower.
 */
const mallocVariables: Variables = { MALLOC_ARENA_MAX: '2' };

export function sharedProcessCommand({ directory }: LocalServer): ProcessCommand {
  const argv = [process.execPath, nestorProgram, 'run', sharedProcessName, '--pki', directory.serverPki] as const;
  return { argv, env: { ...inheritedVariables(), ...mallocVariables }, hasChannel: true };
}

/** The command that starts one of a server's processes. `servers` lists all servers, this one first. */
export function commandOf(
  name: ProcessName,
  server: LocalServer,
  servers: readonly ServerAddress[],
  defaults: Variables = {},
): ProcessCommand {
  const { directory, config } = server;
  if (name === 'nats') {
    const file = join(directory.serverPki, 'nats', 'nats.conf');
    // `setpriv` ends it with the supervisor, also if that is killed.
    const argv = ['setpriv', '--pdeathsig', 'TERM', 'nats-server', '--config', file] as const;
    return { argv, env: inheritedVariables(), hasChannel: false };
  }
  const names = name === 'controllers' ? electedComponents('servers').map((one) => one.name) : [name];
  const wiring = wiringOf(server, servers);
  const variables = names.flatMap((component) => {
    const prefix = component.toUpperCase().replaceAll('-', '_');
    const given = config.environmentOf(component);
    const own = { ...electionDefaults(component, given), ...wiring[component], ...given };
    return Object.entries(own).map(([setting, text]) => [`${prefix}__${setting}`, text] as const);
  });
  const settings = {
    ...sharedVariables(server, servers),
    ...defaults,
    HEALTH_ADDRESS: `127.0.0.1:${healthPorts[name]}`,
    ...Object.fromEntries(variables),
  };
  return {
    argv: [process.execPath, nestorProgram, 'run', ...names, '--pki', directory.serverPki],
    env: {
      ...inheritedVariables(),
      ...mallocVariables,
      ...settings,
      ...(lastingProcesses.includes(name) && { [digestVariable]: computeDigest(settings) }),
    },
    hasChannel: true,
  };
}

/** Covers what a process reads only at its start. Most inherited variables do not count, since systemd changes some at each start. */
function computeDigest(settings: Variables): string {
  const readAtStart = /^NODE_(OPTIONS|EXTRA)|_(PROXY|FACTOR)$/i;
  const inherited = Object.entries(process.env).filter(([name]) => readAtStart.test(name));
  const files = Object.entries(settings).map(([name, path]) => name.endsWith('_FILE') && readOptionalSync(path));
  const program = [version, process.version, statSync(nestorProgram, { throwIfNoEntry: false })?.ctimeMs];
  const inputs = JSON.stringify([program, settings, files, inherited.map(String).sort()]);
  return createHash('sha256').update(inputs).digest('hex');
}

/** The settings that all nodes of a cluster must share. */
export function networkVariables({ cluster, plan }: LocalServer): Variables {
  return {
    CLUSTER_NAME: cluster.name,
    CLUSTER_CIDR: [plan.clusterCidr, plan.ipv6?.clusterCidr ?? []].flat().join(','),
    SERVICE_CIDR: [plan.serviceCidr, plan.ipv6?.serviceCidr ?? []].flat().join(','),
    CLUSTER_DNS: plan.dnsService,
    CLUSTER_DOMAIN: plan.clusterDomain,
  };
}

/** Only `cluster.yaml` configures a server, so that it behaves the same in a shell and under systemd. */
function inheritedVariables(): NodeJS.ProcessEnv {
  const settings = new Set(components.flatMap((one) => Object.keys({ ...one.settings, ...processSettings })));
  const isSetting = (name: string): boolean => settings.has(name.replace(/^.*__/, ''));
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !isSetting(name)));
}

function sharedVariables(server: LocalServer, servers: readonly ServerAddress[]): Variables {
  const { self, config } = server;
  return {
    ...networkVariables(server),
    LOG_LEVEL: config.options.logLevel,
    API_SERVERS: servers.map(({ address }) => `https://${address}:${config.options.port}`).join(','),
    ADVERTISE_ADDRESS: self.address,
    REPLICA: self.name,
  };
}

function acmeVariables({ options }: LocalServer['config']): Variables {
  const { acmeEmail, acmeDirectory, acmeCaFile, acmeDomains, acmeSelfCheck, publicAddresses, tlsSan = [] } = options;
  if (acmeEmail === undefined) return {};
  const ownDomains = acmeDomains?.length && options.dashboardDomain ? [`kube-system=${options.dashboardDomain}`] : [];
  return {
    ACME_EMAIL: acmeEmail,
    ACME_SELF_CHECK: String(acmeSelfCheck),
    ACME_OWN_HOSTS: (publicAddresses?.map((pair) => pair.replace(/.*=/, '')) ?? tlsSan).join(),
    ...(acmeDirectory && { ACME_DIRECTORY: acmeDirectory }),
    ...(acmeCaFile && { ACME_CA_FILE: acmeCaFile }),
    ...(acmeDomains && { ACME_DOMAINS: [...acmeDomains, ...ownDomains].join(',') }),
  };
}

/** By component. `cluster.yaml` overrides these. */
function wiringOf(
  { directory, self, config, plan }: LocalServer,
  servers: readonly ServerAddress[],
): Readonly<Record<string, Variables>> {
  const { name, address } = self;
  const recovery = self.recoveries?.at(-1);
  const lineage = lineageOf(recovery);
  const { virtualAddress = '', trustedNetworks = [] } = config.options;
  const machine = { RESERVED_PORTS: reservedPorts(config).join(), VIRTUAL_ADDRESS: virtualAddress };
  const { LOAD_BALANCER_POOL, LOAD_BALANCER_ADDRESSES } = config.environmentOf('service-controller');
  const dnsClients = [plan.clusterCidr, address, ...trustedNetworks].join();
  return {
    store: {
      STORE_NAME: name,
      STORE_DATA_DIR: directory.store,
      STORE_ENDS_QUOTA_ALARM: 'true',
      STORE_RESERVE_FILE: directory.reserveFile,
      LISTEN_ADDRESS: `${address}:${serverPorts.store}`,
      STORE_PEER_LISTEN_ADDRESS: `${address}:${serverPorts.storePeers}`,
      STORE_INITIAL_CLUSTER: servers.map((one) => `${one.name}=${peerUrl(one.address)}`).join(','),
      // A member that has lost its disk must not found a second store.
      STORE_INITIAL_CLUSTER_STATE: servers.length > 1 ? 'existing' : self.storeState,
    },
    gateway: {
      ...machine,
      BALANCES_ON_NODES: String(!LOAD_BALANCER_POOL && LOAD_BALANCER_ADDRESSES !== 'none'),
      LISTEN_ADDRESS: `0.0.0.0:${config.options.port}`,
      STORE_ENDPOINTS: servers.map((one) => storeUrl(one.address)).join(','),
      NATS_URL: `tls://${address}:${serverPorts.nats}`,
      SERVERS_FILE: directory.serversFile,
      UPLOADS_DIR: directory.uploads,
      SERVES_RELEASES: 'true',
      SUPERVISOR_PORT: String(serverPorts.supervisor),
      ...(existsSync(directory.encryptionFile) && { ENCRYPTION_PROVIDER_CONFIG: directory.encryptionFile }),
    },
    'volume-controller': {
      DELETED_VOLUME_RETENTION: `${config.options.deletedVolumeRetention}ms`,
      ...(lineage !== undefined && { STORE_LINEAGE: lineage }),
    },
    'release-controller': recovery === undefined ? {} : { STORE_RECOVERED_AT: recovery.time },
    dns: { LISTEN_ADDRESS: `${address}:${serverPorts.dns}`, DNS_CLIENTS: dnsClients },
    autoscaler: { LISTEN_ADDRESS: `${address}:${serverPorts.metricsApi}` },
    logs: { LISTEN_ADDRESS: `${address}:${serverPorts.logsApi}` },
    'node-agent': {
      ...machine,
      TRUSTED_NETWORKS: trustedNetworks.join(),
      NODE_NAME: name,
      NODE_IP: address,
      RELAY_ADDRESS: publicAddressOf(config, address) ?? '',
      DATA_DIR: directory.root,
      RUNTIME: self.runtime,
      RUNS_ON_SERVER: 'true',
      // As in `nestor up`, whose clusters may have images that no registry has.
      PREFER_LOCAL_IMAGES: 'true',
      LISTEN_ADDRESS: `0.0.0.0:${serverPorts.nodeAgent}`,
    },
    ingress: {
      ...acmeVariables(config),
      INGRESS_ADDRESSES: addressForClients(config, address),
      AVOIDS_LOST_PODS: String(self.runtime !== 'fake'),
      REACHES_PODS: String(self.runtime !== 'fake'),
    },
    dashboard: {
      LISTEN_ADDRESS: '127.0.0.1:8443',
      RUNS_ON_SERVER: 'true',
      ...(config.options.dashboardDomain && {
        PROXY_LISTEN_ADDRESS: `${address}:${serverPorts.dashboard}`,
        PROXY_KEY_FILE: dashboardKeyFile(directory),
      }),
      CLUSTER_NAME: config.options.tlsSan?.[0] ?? config.options.virtualAddress ?? address,
    },
  };
}
