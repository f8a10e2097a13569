import { existsSync } from 'node:fs';
import { chown, readdir } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { makePrivateDirectory, readPrivateFile, writeFileAtomically } from '#host';
import { UserError } from '#machinery';
import {
  adminRequest,
  apiServerRequest,
  bundleOf,
  type CertificateRequest,
  ensureBusOperator,
  ensurePki,
  frontProxyCa,
  frontProxyRequest,
  installSigners,
  type KeyPair,
  kubeconfig,
  kubeletClientRequest,
  type NatsMesh,
  natsServerConfig,
  nodeRequest,
  readRotation,
  type SignedRequest,
} from '#pki';
import { processUser } from '#process';
import { components } from '../../../../components';

export interface DeploymentPkiOptions {
  readonly directory: string;
  /** DNS names and IP addresses for the certificates. */
  readonly gatewayHosts: readonly string[];
  readonly storeHosts: readonly string[];
  /** DNS names of the store members. Each gets a folder. Default: one member, with the folder `store`. */
  readonly storeMembers?: readonly string[];
  readonly natsHosts: readonly string[];
  /** Nodes to create a certificate for, so that they join without a bootstrap token. */
  readonly nodes: readonly string[];
  /** URL of the API server in the kubeconfig. */
  readonly server: string;
  /** Cluster IP of the Service `kubernetes`: the first of the Service CIDR. */
  readonly serviceAddress: string;
  readonly clusterDomain: string;
  /** Path at which NATS has its folder mounted. */
  readonly natsMount: string;
  readonly natsPort: number;
  /** `host:port` of NATS's monitoring endpoint. Default: disabled. */
  readonly natsMonitor?: string;
  /** Default: one broker without routes. */
  readonly natsMesh?: Omit<NatsMesh, 'tls'>;
  /** Leaves the existing `nats.conf` as it is. */
  readonly keepsNatsConfig?: boolean;
  /** User and group ID that own the folders of the components. Default: the current user. */
  readonly owner?: number;
  /** Replaces `owner` for the directory itself and for the folder `admin`. */
  readonly adminOwner?: number;
}

/** Components with a certificate for the bus under their own name. */
const onBus = components.filter(({ actsAs }) => actsAs !== undefined);

/** Signs only the certificates for routes between brokers. The cluster's CA also signs those of nodes and users. */
const natsRouteCa = 'nats-route-ca';

/** In the certificates that may connect to the store. etcd can restrict its clients by a DNS name, but not by their common name. */
const storeClientName = 'store-client.nestor.invalid';

/** The file names of all CAs in the folder `authority`, without extension. */
export const caNames = ['ca', frontProxyCa, natsRouteCa];

/** Contents of the files in a component's folder, by file name. */
type Folder = Readonly<Record<string, string>>;

/**
 * Creates keys, certificates and the NATS configuration for components in separate processes. Each component gets a folder with
 * only the files it needs; the folder `authority` has the CA's keys. When called again, replaces only certificates that are about
 * to expire or whose names have changed.
 * @returns the names of the new certificates
 */
export async function ensureDeploymentPki(options: DeploymentPkiOptions): Promise<readonly string[]> {
  const { directory } = options;
  const caDirectory = join(directory, 'authority');
  const certificates = certificatesOf(options);
  const isShared = await isSharedDirectory(directory, Object.keys(certificates));
  if (!isShared) await makePrivateDirectory(directory);
  const rotation = await readRotation(caDirectory);
  if (rotation !== undefined) await installSigners(caDirectory, rotation);
  const pki = await ensurePki(caDirectory, { certificates });
  const bus = await ensureBusOperator(join(caDirectory, 'bus'));
  const trusted = (name: string): string =>
    (rotation && bundleOf(rotation, name)) ?? (pki.otherCas[name] ?? pki.ca).certificatePem;
  const ca = trusted('ca');
  // Keeps the API usable for clients that know only the previous CA: users' kubeconfigs, and pods that read it once.
  const intermediate = rotation?.phase === 'trust' ? '' : (rotation?.cas['ca']?.crossPem ?? '');
  const of = (name: string): KeyPair => {
    const pair = pki.certificates[name];
    if (pair === undefined) throw new Error(`no certificate ${name}`);
    return pair;
  };
  const identified = (name: string): Folder => ({ 'ca.crt': ca, ...named('tls', of(name)) });

  const folders: Record<string, Folder> = {
    nats: {
      ...identified('nats'),
      ...named('route', of('nats-route')),
      'route-ca.crt': trusted(natsRouteCa),
      ...(options.keepsNatsConfig ? {} : { 'nats.conf': natsConfig(options, bus) }),
    },
    ...Object.fromEntries(storesOf(options).map((name) => [name, identified(name)])),
    gateway: {
      ...identified('gateway'),
      'tls.crt': of('gateway').certificatePem + intermediate,
      ...named('client', of('gateway-client')),
      ...named('kubelet-client', of('kubelet-client')),
      ...named('front-proxy-client', of('front-proxy-client')),
      'front-proxy-ca.crt': trusted(frontProxyCa),
      'service-account.key': pki.serviceAccountKeyPem,
      'bus-account.seed': bus.accountSeed,
    },
    admin: {
      ...identified('admin'),
      kubeconfig: kubeconfig({ server: options.server, caPem: ca, credentials: of('admin') }),
    },
  };
  const clusterKeys = { 'ca.key': pki.ca.keyPem, 'service-account.key': pki.serviceAccountKeyPem };
  for (const { name, keys = {} } of onBus) {
    const copies = Object.values(keys).map((file) => [file, clusterKeys[file as keyof typeof clusterKeys]] as const);
    folders[name] = { ...identified(name), ...Object.fromEntries(copies) };
  }
  for (const node of options.nodes) folders[`node-${node}`] = identified(`node-${node}`);
  const { owner, adminOwner = owner } = options;
  for (const [name, files] of Object.entries(folders))
    await writeFolder(join(directory, name), files, name === 'admin' ? adminOwner : owner);
  // The administrator must be able to open the directory to read the kubeconfig. `authority` keeps its owner.
  if (adminOwner !== undefined && !isShared) await chown(directory, adminOwner, adminOwner);
  return pki.issued;
}

/**
 * Whether the directory has other entries than these folders. It then keeps its mode and its owner.
 * @throws UserError if the first run would replace files in the folders
 */
async function isSharedDirectory(directory: string, folders: readonly string[]): Promise<boolean> {
  const entries = existsSync(directory) ? await readdir(directory) : [];
  if (entries.includes('authority')) return entries.some((name) => name !== 'authority' && !folders.includes(name));
  for (const name of entries.filter((entry) => folders.includes(entry))) {
    const folder = join(directory, name);
    // Mount points for the folders may exist in advance.
    if ((await readdir(folder)).length === 0) continue;
    throw new UserError(`${folder} has files that nestor pki init did not create; choose a new or empty directory`);
  }
  return entries.some((name) => !folders.includes(name));
}

function storesOf({ storeMembers = [] }: DeploymentPkiOptions): readonly string[] {
  return storeMembers.length === 0 ? ['store'] : storeMembers;
}

function certificatesOf(options: DeploymentPkiOptions): Record<string, SignedRequest> {
  const { serviceAddress, clusterDomain, gatewayHosts } = options;
  const server = (commonName: string, hosts: readonly string[]): CertificateRequest => ({
    commonName,
    usages: ['server'],
    ...split(['localhost', '127.0.0.1', ...hosts]),
  });
  const client = (commonName: string): CertificateRequest => ({ commonName, usages: ['client'] });
  // Each broker is the client of some of its routes.
  const broker: CertificateRequest = { ...server('nats', options.natsHosts), usages: ['server', 'client'] };
  return {
    nats: broker,
    'nats-route': { ...broker, ca: natsRouteCa },
    // Store members also connect to each other as clients.
    ...Object.fromEntries(
      storesOf(options).map((name) => {
        const request = server(processUser('store'), [name, ...options.storeHosts, storeClientName]);
        return [name, { ...request, usages: ['server', 'client'] }];
      }),
    ),
    gateway: apiServerRequest({ serviceAddress, clusterDomain, ...split(gatewayHosts) }),
    'gateway-client': { ...client(processUser('gateway')), dnsNames: [storeClientName] },
    'kubelet-client': kubeletClientRequest(),
    'front-proxy-client': frontProxyRequest(),
    admin: adminRequest(),
    ...Object.fromEntries(
      onBus.map(({ name, serves = [] }) => {
        const request = client(processUser(name));
        return [name, serves.length === 0 ? request : { ...request, dnsNames: serves, usages: ['client', 'server'] }];
      }),
    ),
    ...Object.fromEntries(
      options.nodes.map((node) => [`node-${node}`, { ...nodeRequest(node, []), usages: ['client'] }]),
    ),
  };
}

function natsConfig(
  options: DeploymentPkiOptions,
  operator: Parameters<typeof natsServerConfig>[0]['operator'],
): string {
  const { natsMount, natsPort, natsMonitor, natsMesh } = options;
  const files = (name: string, ca: string): NatsMesh['tls'] => ({
    certificateFile: `${natsMount}/${name}.crt`,
    keyFile: `${natsMount}/${name}.key`,
    caFile: `${natsMount}/${ca}.crt`,
  });
  return natsServerConfig({
    host: '0.0.0.0',
    port: natsPort,
    operator,
    tls: files('tls', 'ca'),
    ...(natsMesh === undefined ? {} : { mesh: { ...natsMesh, tls: files('route', 'route-ca') } }),
    ...(natsMonitor === undefined ? {} : { monitor: natsMonitor }),
  });
}

function named(name: string, { certificatePem, keyPem }: KeyPair): Folder {
  return { [`${name}.crt`]: certificatePem, [`${name}.key`]: keyPem };
}

function split(hosts: readonly string[]): { dnsNames: string[]; ipAddresses: string[] } {
  return {
    dnsNames: [...new Set(hosts.filter((host) => isIP(host) === 0))],
    ipAddresses: [...new Set(hosts.filter((host) => isIP(host) !== 0))],
  };
}

async function writeFolder(folder: string, files: Folder, owner: number | undefined): Promise<void> {
  await makePrivateDirectory(folder);
  for (const [name, contents] of Object.entries(files)) {
    const file = join(folder, name);
    if ((await readPrivateFile(file)) !== contents) await writeFileAtomically(file, contents);
  }
  if (owner === undefined) return;
  for (const name of await readdir(folder)) await chown(join(folder, name), owner, owner);
  await chown(folder, owner, owner);
}
