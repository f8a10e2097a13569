// A cluster of servers retains the data of a deleted claim for a time. Other clusters delete it at once.
import { type PersistentVolumeClaim, resources } from '#api';
import { ApiError, formatDuration, formatKey, hasReason, ignoring } from '#machinery';
import { type Deletion } from '#plans';
import { serversApi, type VolumeList } from '#servers-api';
import { type LiveObject } from './project-objects';
import { type ApiSession, type Session } from './session';

/** What the deletion of each claim means for its data, in the order of `claims`. */
export async function describeClaimDeletions(session: Session, claims: readonly LiveObject[]): Promise<Deletion[]> {
  if (claims.length === 0) return [];
  const { client, namespace } = session.objects;
  const volumes = await listVolumes(session);
  const describe = async ({ metadata, spec }: PersistentVolumeClaim): Promise<Deletion> => {
    const what = `the volume ${metadata?.name}, with its data`;
    const key = { namespace: '', name: spec?.volumeName ?? '' };
    const persistent = key.name
      ? await ignoring(client.get(resources.persistentVolumes, key), 'NotFound', 'Forbidden')
      : undefined;
    if (persistent?.spec?.persistentVolumeReclaimPolicy === 'Retain')
      return { what, wayBack: `bind a claim to the PersistentVolume ${key.name}, which keeps the data` };
    const retentionMs = typeof volumes === 'string' ? undefined : volumes.retentionMs;
    if (volumes === 'no-servers' || retentionMs === 0) return { what };
    const condition = volumes === 'unknown' ? 'if this is a cluster of nestor server, ' : '';
    const time =
      retentionMs === undefined ? 'by default for a day' : `for ${formatDuration(retentionMs).replace('h0m0s', 'h')}`;
    const limit = `while its data is retained (${time}, unless space is short)`;
    return {
      what,
      wayBack: `${condition}${limit}, run nestor volume undelete ${formatKey(namespace, metadata?.name ?? '')}`,
    };
  };
  return Promise.all(claims.map((claim) => describe(claim as PersistentVolumeClaim)));
}

/** Tells the user that new claims start empty, although the data of deleted claims with their names is still there. */
export async function reportRetainedData(session: ApiSession, newClaims: readonly string[]): Promise<void> {
  if (newClaims.length === 0) return;
  const volumes = await listVolumes(session);
  if (typeof volumes === 'string') return;
  for (const name of newClaims) {
    const claim = formatKey(session.objects.namespace, name);
    if (volumes.unclaimed.some((data) => data.claim === claim && data.nodes.length > 0))
      session.reporter.note(
        undefined,
        `the volume ${name} starts empty, but the data of the deleted one is retained. To bring it back: nestor volume undelete ${claim}`,
      );
  }
}

/** `unknown` if the user may not ask the servers' API, or if that fails. */
export async function listVolumes({ cluster, objects }: ApiSession): Promise<VolumeList | 'no-servers' | 'unknown'> {
  if (cluster.local?.isServer === false) return 'no-servers';
  const path = `/apis/${serversApi.group}/${serversApi.version}/namespaces/${objects.namespace}/volumes`;
  try {
    const list: unknown = await cluster.client.raw({ method: 'GET', path });
    return list as VolumeList;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return hasReason(error, 'NotFound') ? 'no-servers' : 'unknown';
  }
}
