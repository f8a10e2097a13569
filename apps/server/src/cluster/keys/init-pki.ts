import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { serverPorts } from '#cluster';
import { UserError } from '#machinery';
import { nthAddress } from '#network';
import { ensureDeploymentPki } from './deployment-pki';
import { type EarlierOptions, readEarlierOptions } from './earlier-options';

/** An absent option keeps the value of the previous run. */
interface PkiInitOptions extends Omit<EarlierOptions, 'serviceAddress' | 'hasNatsConfig' | 'natsPingInterval'> {
  readonly directory: string;
  readonly serviceCidr?: string;
  /** A user ID, or a path whose owner it is. */
  readonly adminOwner?: string;
}

/**
 * Creates or renews the keys and certificates for components in separate processes.
 * @returns the names of the new certificates
 */
export async function initPki(given: PkiInitOptions): Promise<readonly string[]> {
  const directory = resolve(given.directory);
  const earlier = await readEarlierOptions(directory);
  const options = { ...earlier, ...given };
  const { gatewayHost = [], natsHost = [], natsRoute = [], serviceCidr } = options;
  const changesNats = [given.natsMount, given.natsPort, given.natsRoute].some((value) => value !== undefined);
  const natsMesh = { port: serverPorts.natsRoutes, hosts: natsRoute, pingInterval: earlier.natsPingInterval };
  return ensureDeploymentPki({
    directory,
    gatewayHosts: gatewayHost,
    storeHosts: options.storeHost ?? [],
    storeMembers: options.storeMember ?? [],
    natsHosts: [...natsHost, ...natsRoute],
    ...(natsRoute.length === 0 ? {} : { natsMesh }),
    nodes: [...new Set([...(earlier.node ?? []), ...(given.node ?? [])])],
    server: given.server ?? serverOf(earlier.server, given.gatewayHost),
    serviceAddress: serviceCidr
      ? nthAddress(serviceCidr.split(',')[0] ?? '', 1)
      : (earlier.serviceAddress ?? '10.96.0.1'),
    clusterDomain: options.clusterDomain ?? 'cluster.local',
    natsMount: options.natsMount ?? `${directory}/nats`,
    natsPort: options.natsPort ?? serverPorts.nats,
    natsMonitor: '127.0.0.1:8222',
    keepsNatsConfig: earlier.hasNatsConfig === true && !changesNats,
    owner: options.owner,
    adminOwner: options.adminOwner === undefined ? undefined : resolveAdminOwner(options.adminOwner),
  });
}

/** A path of root selects nobody, because root can read the files of any owner. */
function resolveAdminOwner(idOrPath: string): number | undefined {
  if (/^\d+$/.test(idOrPath)) return Number(idOrPath);
  const uid = statSync(idOrPath, { throwIfNoEntry: false })?.uid;
  if (uid === undefined) throw new UserError(`--admin-owner ${idOrPath} is neither a user ID nor an existing path`);
  return uid === 0 ? undefined : uid;
}

/** The earlier URL, unless the gateways have lost its host. */
function serverOf(earlier: string | undefined, hosts: readonly string[] | undefined): string {
  const isKept = earlier !== undefined && (hosts?.some((host) => earlier.includes(`//${host}:`)) ?? true);
  return isKept ? earlier : `https://${hosts?.[0] ?? '127.0.0.1'}:6443`;
}
