import { type DeepReadonly, parseQuantity, quantityToNumber } from '#machinery';
import { replicated, type ReplicatedVolume, type VolumePool, type VolumeSpec } from './objects';

/** btrfs counts metadata against the quota, and reserves it generously. */
const MIN_BYTES = 16 << 20;

export function storageBytes(quantity = '0'): number {
  return Math.max(MIN_BYTES, Math.ceil(quantityToNumber(parseQuantity(quantity))));
}

/** What one copy of a volume reserves in its pool, for the data and the snapshots. */
export function reservedBytes({ bytes }: Pick<VolumeSpec, 'bytes'>): number {
  return 2 * bytes;
}

/** The nodes in whose pools the volume reserves space. */
export function holdersOf({ spec, status }: ReplicatedVolume): string[] {
  // The object of a deleted volume stays while a machine with a copy is down.
  if (spec.isDeleted) return Object.keys(status.copies);
  return [...new Set([spec.primary, ...spec.standbys, ...Object.keys(status.copies)])];
}

/** What no volume has reserved. */
export function freeBytesIn(
  { metadata, status }: DeepReadonly<VolumePool>,
  volumes: readonly ReplicatedVolume[],
): number {
  const held = volumes.filter((volume) => holdersOf(volume).includes(metadata?.name ?? ''));
  if (held.length >= replicated.maxCopies) return 0;
  return held.reduce((free, { spec }) => free - reservedBytes(spec), status.allocatableBytes);
}
