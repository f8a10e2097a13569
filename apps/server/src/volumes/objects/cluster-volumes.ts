import { type PersistentVolume, resources } from '#api';
import { type ObjectClient } from '#client';
import { asAdministrator, type ServerAddress } from '#cluster';
import { type DeepReadonly, formatBytes, UserError } from '#machinery';
import { type ClusterVolume } from '#servers-api/operations';
import { areBound, localPath, volumeAnnotations } from '#volumes';
import { freeBytesIn, replicated } from '#volumes/replicated';
import { type LocalServer } from '../../machine/local-server';
import { listPools, listReplicatedVolumes } from './list-objects';

/** The PersistentVolumes of the class `local-path`, and the replicated ones. */
export function listClusterVolumes({ directory }: Pick<LocalServer, 'directory'>): Promise<ClusterVolume[]> {
  return asAdministrator({ dataDir: directory.root }, async (client) => {
    const { items } = await client.list(resources.persistentVolumes);
    const claims = items.length === 0 ? [] : (await client.list(resources.persistentVolumeClaims)).items;
    const claimsByVolume = Map.groupBy(claims, ({ spec }) => spec?.volumeName);
    const all = items.some(({ spec }) => spec?.csi?.driver === replicated.driver)
      ? await listReplicatedVolumes(client)
      : [];
    const primaries = new Map(all.map(({ metadata, spec }) => [metadata.name, spec.primary]));
    return items.flatMap((volume) => {
      const node = primaries.get(volume.metadata?.name ?? '');
      const described =
        node === undefined ? localVolumeOf(volume) : { ...describeVolume(volume, node), isReplicated: true };
      if (described === undefined) return [];
      const isBound = claimsByVolume.get(described.name)?.some((claim) => areBound(claim, volume)) ?? false;
      return { ...described, isBound };
    });
  });
}

/** Undefined unless it is a volume of `local-path`. */
export function localVolumeOf(volume: DeepReadonly<PersistentVolume>): ClusterVolume | undefined {
  if (volume.metadata?.annotations?.[volumeAnnotations.provisionedBy] !== localPath.provisioner) return undefined;
  const [term] = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  return describeVolume(volume, term?.matchExpressions?.[0]?.values?.[0] ?? 'an unknown node');
}

/** What no volume has reserved in the node's pool. Undefined if the node has no working pool. */
export async function readPoolRoom(client: ObjectClient, node: string): Promise<number | undefined> {
  const pool = (await listPools(client)).find(({ metadata }) => metadata?.name === node);
  if (pool === undefined || pool.status.error !== undefined) return undefined;
  return Math.max(0, freeBytesIn(pool, await listReplicatedVolumes(client)));
}

/** @throws UserError unless the node has a working pool in which `needed` bytes are not reserved */
export async function checkPoolRoom(client: ObjectClient, node: string, needed: number): Promise<void> {
  const free = await readPoolRoom(client, node);
  if (free === undefined) throw new UserError(`${node} has no working pool for replicated volumes`);
  if (free < needed)
    throw new UserError(
      `data and snapshots need ${formatBytes(needed)}, and the pool on ${node} has ${formatBytes(free)} left`,
    );
}

function describeVolume({ metadata, spec }: DeepReadonly<PersistentVolume>, node: string): ClusterVolume {
  return {
    name: metadata?.name ?? '',
    node,
    claim: spec?.claimRef && `${spec.claimRef.namespace}/${spec.claimRef.name}`,
    path: spec?.local?.path ?? '',
    createdAt: metadata?.creationTimestamp,
    ...(metadata?.annotations?.[localPath.used] !== undefined && { wasUsed: true }),
  };
}

/** The nodes that have one of the volumes, and are no servers. */
export async function listWorkers(
  { directory }: LocalServer,
  volumes: readonly ClusterVolume[],
  servers: readonly ServerAddress[],
): Promise<ServerAddress[]> {
  const { items } = await asAdministrator({ dataDir: directory.root }, (client) => client.list(resources.nodes));
  return items.flatMap(({ metadata, status }) => {
    const name = metadata?.name ?? '';
    if (servers.some((server) => server.name === name) || !volumes.some(({ node }) => node === name)) return [];
    return { name, address: status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? name };
  });
}
