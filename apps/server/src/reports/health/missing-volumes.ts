import { resources } from '#api';
import { type ObjectClient } from '#client';
import { type ClusterVolume } from '#servers-api/operations';
import { maxReportedRecords, missingVolumeMark } from '#volumes';
import { type ClaimFacts } from '../../volumes/unclaimed/unclaimed-data';

/**
 * Lists the local volumes whose node has lost them, as after a machine was reinstalled and has joined under its old name.
 * The node has no record of such a volume. A new volume has none either, so only those count that are marked as used, or that a
 * pod has failed to mount.
 */
export async function listMissingVolumes(
  client: ObjectClient,
  volumes: readonly ClusterVolume[],
  { readyNodes, localRecords }: Pick<ClaimFacts, 'readyNodes' | 'localRecords'>,
): Promise<ClusterVolume[]> {
  const unrecorded = volumes.filter(
    ({ name, node, isBound, isReplicated }) =>
      isBound && !isReplicated && readyNodes.includes(node) && !Object.hasOwn(localRecords[node] ?? {}, name),
  );
  if (unrecorded.length === 0) return [];
  const { items } = await client.list(resources.events, { fieldSelector: 'reason=FailedMount' });
  // A team can create events only in its own namespaces, so it cannot report the volume of another team.
  const hasFailedToMount = ({ name, claim }: ClusterVolume): boolean =>
    items.some(
      ({ metadata, message }) =>
        claim?.startsWith(`${metadata?.namespace}/`) && message?.includes(missingVolumeMark(name)),
    );
  // A node that has reached the limit of records may have left out volumes that exist.
  const reportsAllVolumes = (node: string): boolean =>
    Object.keys(localRecords[node] ?? {}).length < maxReportedRecords;
  return unrecorded.filter((volume) => (volume.wasUsed && reportsAllVolumes(volume.node)) || hasFailedToMount(volume));
}

/**
 * Leaves out the volumes whose directories exist after all. A Node's annotation lists a restored volume only after some seconds.
 * @param listDirectories asks a node for its volume directories. If it returns undefined, all of that node's volumes stay in the list
 */
export async function confirmMissingVolumes(
  volumes: readonly ClusterVolume[],
  listDirectories: (node: string) => Promise<readonly string[] | undefined>,
): Promise<ClusterVolume[]> {
  const byNode = [...Map.groupBy(volumes, ({ node }) => node)];
  const confirmed = byNode.map(async ([node, some]) => {
    const existing = await listDirectories(node);
    return some.filter(({ name }) => !existing?.includes(name));
  });
  return (await Promise.all(confirmed)).flat();
}
