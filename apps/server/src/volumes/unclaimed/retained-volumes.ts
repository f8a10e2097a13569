import { resources } from '#api';
import { type ObjectClient } from '#client';
import { localPath, volumeAnnotations } from '#volumes';
import { replicated } from '#volumes/replicated';
import { readClaimFacts } from './read-claim-facts';
import { findUnclaimedData } from './unclaimed-data';

const ownProvisioners: readonly string[] = [localPath.provisioner, replicated.driver];

/** The data of a deleted claim, which stays for `deletedVolumeRetention`. */
export interface RetainedVolume {
  readonly volume: string;
  /** `namespace/name`. */
  readonly claim?: string;
}

/** Sorted by volume. It includes claims that are being deleted, because their data is recorded as retained only seconds later. */
export async function listRetainedVolumes(client: ObjectClient): Promise<RetainedVolume[]> {
  // A PersistentVolume goes only after its data is recorded as retained, so this order misses no volume.
  const { items: persistentVolumes } = await client.list(resources.persistentVolumes);
  const { items: claims } = await client.list(resources.persistentVolumeClaims);
  const facts = await readClaimFacts(client);
  const liveUids = new Set(claims.flatMap(({ metadata }) => (metadata?.deletionTimestamp ? [] : [metadata?.uid])));
  const retained = new Map<string, RetainedVolume>();
  for (const { metadata = {}, spec = {} } of persistentVolumes) {
    const { name: volume = '', annotations = {} } = metadata;
    const { uid, namespace, name } = spec.claimRef ?? {};
    const hasLostClaim = uid !== undefined && !liveUids.has(uid);
    const isOwn = ownProvisioners.includes(annotations[volumeAnnotations.provisionedBy] ?? '');
    if (hasLostClaim && spec.persistentVolumeReclaimPolicy === 'Delete' && isOwn)
      retained.set(volume, { volume, claim: `${namespace}/${name}` });
  }
  for (const { state, volume, claim } of findUnclaimedData(facts))
    if (state === 'deleted') retained.set(volume, { volume, claim });
  return [...retained.values()].sort((a, b) => a.volume.localeCompare(b.volume));
}
