import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { identityOf, readClusterInfo } from '#pki';
import { processUser } from '#process';

/** The options of `nestor pki init` that a directory was created with. */
export interface EarlierOptions {
  readonly gatewayHost?: readonly string[];
  readonly storeHost?: readonly string[];
  readonly storeMember?: readonly string[];
  readonly natsHost?: readonly string[];
  readonly natsRoute?: readonly string[];
  readonly node?: readonly string[];
  readonly server?: string;
  readonly serviceAddress?: string;
  readonly clusterDomain?: string;
  readonly natsMount?: string;
  readonly natsPort?: number;
  /** The `ping_interval` in `nats.conf`. Administrators of large clusters edit it by hand, so rewriting the file must keep it. */
  readonly natsPingInterval?: string;
  readonly hasNatsConfig?: boolean;
  readonly owner?: number;
  /** The user ID of the folder `admin`, if it differs from `owner`. */
  readonly adminOwner?: string;
}

interface Issued {
  readonly name: string;
  readonly user: string;
  /** DNS names, then IP addresses, each in the order of the request. */
  readonly hosts: readonly string[];
}

const SERVICE_NAME = 'kubernetes.default.svc.';
const loopback = new Set(['localhost', '127.0.0.1', '0:0:0:0:0:0:0:1']);

/** Reads the options from the certificates and files, so it also works for the directories of earlier versions. */
export async function readEarlierOptions(directory: string): Promise<EarlierOptions> {
  const authority = join(directory, 'authority');
  if (!existsSync(authority)) return {};
  const files = (await readdir(authority)).filter((file) => file.endsWith('.crt'));
  const issued = (await Promise.all(files.map((file) => readIssued(authority, file)))).flat();
  const hostsOf = (wanted: string): readonly string[] => issued.find(({ name }) => name === wanted)?.hosts ?? [];
  // Whoever deletes the folder of a member or a node has given it up.
  const inUse = issued.filter(({ name }) => existsSync(join(directory, name)));
  const stores = inUse.filter(({ user }) => user === processUser('store'));
  const gateway = hostsOf('gateway');
  const serviceAddress = gateway.find((host) => isIP(host) !== 0);
  const isOwnName = (host: string): boolean => /^kubernetes(\.default(\.svc(\..+)?)?)?$/.test(host);
  const admin = join(directory, 'admin');
  const adminUid = await ownerOf(admin);
  const uid = (await ownerOf(join(directory, 'gateway'))) ?? adminUid;
  return {
    gatewayHost: gateway.filter((host) => host !== serviceAddress && !isOwnName(host)),
    serviceAddress,
    clusterDomain: gateway.find((host) => host.startsWith(SERVICE_NAME))?.slice(SERVICE_NAME.length),
    storeHost: stores.flatMap(({ name, hosts }) => hosts.filter((host) => host !== name)),
    storeMember: stores.map(({ name }) => name),
    natsHost: hostsOf('nats'),
    node: inUse.filter(({ user }) => user.startsWith('system:node:')).map(({ name }) => name.slice('node-'.length)),
    server: readClusterInfo((await textOf(join(admin, 'kubeconfig'))) ?? '')?.server,
    owner: uid === process.getuid?.() ? undefined : uid,
    adminOwner: adminUid === uid ? undefined : adminUid?.toString(),
    ...natsOptionsOf(await textOf(join(directory, 'nats', 'nats.conf'))),
  };
}

async function readIssued(authority: string, file: string): Promise<Issued[]> {
  const pem = await readFile(join(authority, file), 'utf8');
  try {
    const names = new X509Certificate(pem).subjectAltName?.split(', ') ?? [];
    const hosts = names.map((name) => name.slice(name.indexOf(':') + 1)).filter((host) => !loopback.has(host));
    return [{ name: file.slice(0, -'.crt'.length), user: identityOf(pem).commonName, hosts }];
  } catch {
    // `ensurePki` reissues a damaged certificate, and reports a damaged CA.
    return [];
  }
}

function natsOptionsOf(config: string | undefined): EarlierOptions {
  if (config === undefined) return {};
  const port = /^listen: ".*:(\d+)"$/m.exec(config)?.[1];
  return {
    hasNatsConfig: true,
    natsPort: port === undefined ? undefined : Number(port),
    natsPingInterval: /^ping_interval *[:=] *(.+)$/m.exec(config)?.[1],
    natsMount: /cert_file: "(.*)\/tls\.crt"/.exec(config)?.[1],
    natsRoute: [...config.matchAll(/nats(?:-route)?:\/\/\[?([\w.:-]+?)\]?:\d+(?![\w.:\]])/g)].map(([, host]) => host!),
  };
}

async function ownerOf(path: string): Promise<number | undefined> {
  return existsSync(path) ? (await stat(path)).uid : undefined;
}

async function textOf(file: string): Promise<string | undefined> {
  return existsSync(file) ? readFile(file, 'utf8') : undefined;
}
