import { type Namespace, type PersistentVolume, type PersistentVolumeClaim } from '#api';
import { type DeepReadonly } from '#machinery';
import { isVolumeOf } from './match-volume';

type Claim = DeepReadonly<PersistentVolumeClaim>;
type Volume = DeepReadonly<PersistentVolume>;

/**
 * Whether a claim and a volume belong together: the claim names the volume, and the volume names the claim with its UID.
 * One side proves nothing. Any user can write any `volumeName`, and a `claimRef` outlives its claim and its namespace.
 * A volume that is only reserved, by a `claimRef` without UID, belongs to no claim yet.
 *
 * Both objects must come from the same store or the same backup, because a restored claim has a new UID.
 */
export function areBound(claim: Claim | undefined, volume: Volume | undefined): boolean {
  if (claim === undefined || !volume?.spec?.claimRef?.uid) return false;
  return isVolumeOf(volume, claim) && claim.spec?.volumeName === volume.metadata?.name;
}

/**
 * The volume that belongs to the claim. Use it instead of following `spec.volumeName`.
 * @param find looks a PersistentVolume up by its name
 */
export function boundVolumeOf<Found extends Volume>(
  claim: Claim | undefined,
  find: (name: string) => Found | undefined,
): Found | undefined {
  const name = claim?.spec?.volumeName;
  const volume = name ? find(name) : undefined;
  return areBound(claim, volume) ? volume : undefined;
}

/**
 * On a PersistentVolume that a command has reserved for a claim which does not exist yet: `name/uid` of the claim's Namespace.
 * The volume controller ends the reservation with that Namespace, so that a later namespace of the same name does not get the data.
 */
export const reservationAnnotation = 'volumes.nestor.dev/reserved-in';

/** The annotations for a volume that is reserved for a future claim in this namespace. */
export function reservationIn({ metadata }: DeepReadonly<Namespace>): Record<string, string> {
  return { [reservationAnnotation]: `${metadata?.name}/${metadata?.uid}` };
}
