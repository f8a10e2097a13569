import { resources } from '#api';
import {
  type AdministratorOptions,
  asAdministrator,
  isLocalCluster,
  isServerDirectory,
  readCredentials,
  readKnownServers,
  readServerIdentity,
  serverDirectory,
} from '#cluster';
import { formatKey, type ObjectKey, UserError } from '#machinery';
import { ServersClient, ServersRefusalError } from '#servers-api/client';
import { operations } from '#servers-api/operations';
import { areBound } from '#volumes';
import { askServer } from '../../../machine/supervisor-client';
import { findClaim } from '../../objects/claims';
import { localVolumeOf } from '../../objects/cluster-volumes';
import { type LocalSource } from './plan';

type Measurement = Pick<LocalSource, 'neededBytes' | 'whyUnmeasured'>;
type LocalVolume = Pick<LocalSource, 'name' | 'node'>;

const MEASURE_MS = 600_000;
const ignore = (): void => undefined;

/** Finds the size that the files of a claim's local volume need. Only servers may call a supervisor, so a laptop asks through the API. */
export async function measureSource(
  options: AdministratorOptions,
  claim: ObjectKey,
  volume: LocalVolume,
): Promise<Measurement> {
  if (isLocalCluster(options) && isServerDirectory(options.dataDir))
    return { neededBytes: await askHolder(options.dataDir, volume) };
  const servers = new ServersClient(await readCredentials(options), options);
  try {
    // Measuring changes nothing. `dryRun` keeps the server from recording the request in the change history and as an Event.
    const action = { type: 'volumes/measure', ...claim, options: { dryRun: true } } as const;
    const { neededBytes } = await servers.act({ say: ignore, note: ignore }, action);
    return { neededBytes };
  } catch (error) {
    const code = error instanceof ServersRefusalError ? error.code : undefined;
    if (code === 404) return { whyUnmeasured: 'the server has an older version' };
    if (code === 403) return { whyUnmeasured: 'your role may not create volumes/measure' };
    throw error;
  }
}

/** The server's side of the action `volumes/measure`. @throws UserError unless the claim has a local volume */
export async function measureClaim(cluster: AdministratorOptions, key: ObjectKey): Promise<number> {
  const [claim, { items }] = await asAdministrator(cluster, (client) =>
    Promise.all([findClaim(client, key), client.list(resources.persistentVolumes)]),
  );
  const bound = items.find((volume) => areBound(claim, volume));
  const local = bound && localVolumeOf(bound);
  if (local === undefined)
    throw new UserError(`the claim ${formatKey(key.namespace, key.name)} is not bound to a volume of local-path`);
  return askHolder(cluster.dataDir, local);
}

function askHolder(dataDir: string, { name, node }: LocalVolume): Promise<number> {
  const directory = serverDirectory(dataDir);
  const servers = readKnownServers(directory, readServerIdentity(directory));
  const address = servers.find((server) => server.name === node)?.address;
  if (address === undefined)
    throw new UserError(`cannot measure the volume ${name}: it is on ${node}, which is not a server`);
  return askServer(directory, address, operations.volumes.measure, { localVolume: name }, { timeoutMs: MEASURE_MS });
}
