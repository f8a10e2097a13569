import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { type Clock } from '#machinery';
import { holdHostMutex, type ProcessContext, type Settings } from '#process';
import {
  type ClusterOptions,
  createPeerTransport,
  damageFile,
  type DiskStore,
  type DiskStoreOptions,
  openStore,
  parseInitialCluster,
  type PeerTransportOptions,
  StoreError,
} from '#store';
import { DiskReserve } from '#store/reserve';
import { type Logger, type Registry } from '#telemetry';
import { type StoreServerConfig } from './config';
import { type settings } from './settings';

type StoreSettings = Settings<typeof settings>;
type StoreProcess = ProcessContext<typeof settings>;
type KeyPairOf = StoreProcess['keyPair'];

/** Locks the data directory, and opens the store in it. */
export async function openMember(process: StoreProcess, limits: Partial<DiskStoreOptions>): Promise<DiskStore> {
  const { clock, keyPair, logger, metrics, random, settings, signal } = process;
  const directory = resolve(settings.STORE_DATA_DIR);
  // Starting with an empty store would make the nodes remove all pods.
  if (existsSync(resolve(directory, 'member'))) {
    throw new Error(
      `${directory} belongs to etcd, as its folder "member" shows; run etcd, or choose another STORE_DATA_DIR`,
    );
  }
  const lock = await holdHostMutex(`store ${directory}`);
  if (lock === undefined) throw new Error(`another process uses the store in ${directory}`);
  process.add({ name: 'lock', stop: () => lock.release() });
  const cluster = await clusterOptions(settings, { keyPair, clock, random, logger, metrics, signal });
  const onFailure = (error: Error): void => process.fail(error, 'the store has failed');
  const reserve = settings.STORE_RESERVE_FILE === undefined ? undefined : new DiskReserve(settings.STORE_RESERVE_FILE);
  await reserve?.makeRoomToStart();
  await reserve?.fill().catch((error: unknown) => logger.warn({ err: error }, 'cannot reserve disk space'));
  const files = await reserve?.fileSystem();
  try {
    return await openStore({ ...limits, directory, clock, logger, metrics, cluster, onFailure, files });
  } catch (error) {
    if (error instanceof StoreError && error.code === 'corrupt')
      await writeFile(damageFile(directory), error.message).catch((err: unknown) =>
        logger.warn({ err }, 'cannot record the damage'),
      );
    throw error;
  }
}

/** The options of a multi-member cluster; undefined: this is the only member. @throws Error if the settings are invalid */
async function clusterOptions(
  settings: StoreSettings,
  dependencies: {
    readonly keyPair: KeyPairOf;
    readonly clock: Clock;
    readonly random: () => number;
    readonly logger: Logger;
    readonly metrics?: Registry;
    /** Stops waiting for the other members to accept this one. */
    readonly signal?: AbortSignal;
  },
): Promise<ClusterOptions | undefined> {
  const { STORE_INITIAL_CLUSTER: entries, STORE_NAME: name, LISTEN_ADDRESS: listen } = settings;
  if (entries === undefined) return undefined;
  const initialCluster = parseInitialCluster(entries, name, { list: 'STORE_INITIAL_CLUSTER', name: 'STORE_NAME' });
  const own = initialCluster.filter((member) => member.name === name).map(({ peerUrl }) => peerUrl);
  const scheme = settings.SERVING_CERT_FILE === undefined ? 'http' : 'https';
  const host = isIP(listen.host) === 6 ? `[${listen.host}]` : listen.host;
  const tls = peerTls(settings, dependencies.keyPair);
  const { STORE_HEARTBEAT_INTERVAL: tickMs, STORE_ELECTION_TIMEOUT: electionMs } = settings;
  if (electionMs < 5 * tickMs) {
    throw new Error('STORE_ELECTION_TIMEOUT must be at least five times STORE_HEARTBEAT_INTERVAL');
  }
  return {
    name,
    initialCluster,
    peerUrls: settings.STORE_PEER_URLS ?? own,
    clientUrls: settings.STORE_CLIENT_URLS ?? [`${scheme}://${host}:${listen.port}`],
    token: settings.STORE_INITIAL_CLUSTER_TOKEN,
    state: settings.STORE_INITIAL_CLUSTER_STATE,
    transport: await createPeerTransport({
      listen: settings.STORE_PEER_LISTEN_ADDRESS,
      ...(tls === undefined ? {} : { tls }),
      ...dependencies,
    }),
    ...(dependencies.signal === undefined ? {} : { signal: dependencies.signal }),
    catchUpBytes: Math.ceil(settings.STORE_SNAPSHOT_BYTES / 2),
    tickMs,
    electionTicks: Math.round(electionMs / tickMs),
  };
}

/** TLS between members; undefined: no TLS. @throws Error if only some of the files are set */
function peerTls(settings: StoreSettings, keyPair: KeyPairOf): PeerTransportOptions['tls'] {
  const { PEER_CERT_FILE: certificatePem, PEER_KEY_FILE: keyPem, PEER_CA_FILE: caPem } = settings;
  if (certificatePem === undefined && keyPem === undefined && caPem === undefined) return undefined;
  if (certificatePem === undefined || keyPem === undefined || caPem === undefined) {
    throw new Error('PEER_CERT_FILE, PEER_KEY_FILE and PEER_CA_FILE belong together: set all of them, or none');
  }
  const { PEER_ALLOWED_NAMES: allowedNames } = settings;
  return {
    certificatePem,
    keyPem,
    ...keyPair('PEER_CERT_FILE', 'PEER_KEY_FILE'),
    caPem,
    ...(allowedNames === undefined ? {} : { allowedNames }),
  };
}

/** TLS for clients; undefined: no TLS. @throws Error if only one of the files is set */
export function servingTls({ settings, keyPair }: StoreProcess): StoreServerConfig['tls'] {
  const { SERVING_CERT_FILE: certificatePem, SERVING_KEY_FILE: keyPem, CLIENT_CA_FILE: clientCaPem } = settings;
  const { CLIENT_ALLOWED_NAMES: allowedNames } = settings;
  if (certificatePem === undefined && keyPem === undefined) {
    if (clientCaPem === undefined && allowedNames === undefined) return undefined;
    throw new Error(
      'CLIENT_CA_FILE and CLIENT_ALLOWED_NAMES need SERVING_CERT_FILE: without TLS every client is accepted',
    );
  }
  if (certificatePem === undefined || keyPem === undefined) {
    throw new Error('SERVING_CERT_FILE and SERVING_KEY_FILE belong together: set both of them, or neither');
  }
  return {
    certificatePem,
    keyPem,
    ...keyPair('SERVING_CERT_FILE', 'SERVING_KEY_FILE'),
    ...(clientCaPem === undefined ? {} : { clientCaPem }),
    ...(allowedNames === undefined ? {} : { allowedNames }),
  };
}
