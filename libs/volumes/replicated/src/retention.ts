import { type DeepReadonly } from '#machinery';
import { type ReplicatedVolume, type VolumePool } from './objects';
import { freeBytesIn, holdersOf } from './space';

/** What still needs the data of a volume that has no claim. */
export function findDependent(volume: ReplicatedVolume, all: readonly ReplicatedVolume[]): string | undefined {
  const named = Object.values(volume.status.copies).flatMap((copy) => Object.keys(copy.named ?? {}));
  const snapshot = [...named, ...(volume.spec.requests ?? [])].find((name) => name.startsWith('snapshot-'));
  if (snapshot !== undefined) return `the VolumeSnapshot with the UID ${snapshot.slice('snapshot-'.length)}`;
  const clone = all.find(({ spec }) => spec.source?.volume === volume.metadata.name && !spec.isDeleted);
  return clone && `the clone ${clone.spec.claim}`;
}

/** The volumes of deleted claims that may expire or yield, the oldest first. */
export function disposableVolumes(all: readonly ReplicatedVolume[]): ReplicatedVolume[] {
  return all
    .filter(({ spec }) => spec.deletedAt !== undefined && !spec.isDeleted && !spec.awaitsPrimary)
    .filter((volume) => findDependent(volume, all) === undefined)
    .sort((a, b) => a.spec.deletedAt!.localeCompare(b.spec.deletedAt!));
}

/**
 * The volumes of deleted claims that must go, so that the pool can reserve `needed` bytes. Empty if there is room, or will be when the
 * nodes have deleted what they were told to. Undefined if all of them are not enough.
 */
export function chooseYielding(
  pool: DeepReadonly<VolumePool>,
  needed: number,
  all: readonly ReplicatedVolume[],
): ReplicatedVolume[] | undefined {
  const candidates = disposableVolumes(all).filter((volume) => holdersOf(volume).includes(pool.metadata?.name ?? ''));
  for (let count = 0; count <= candidates.length; count++) {
    const chosen = candidates.slice(0, count);
    const remaining = all.filter((volume) => !volume.spec.isDeleted && !chosen.includes(volume));
    if (freeBytesIn(pool, remaining) >= needed) return chosen;
  }
  return undefined;
}
