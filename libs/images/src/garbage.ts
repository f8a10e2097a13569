import {
  type DiskUsage,
  type GarbagePolicy,
  type ImageCollection,
  isOnlyUploaded,
  isUploadName,
} from './image-service';
import { type ImageRecord } from './catalog';

type Candidate = Omit<ImageRecord, 'blobs' | 'layers' | 'sizeBytes' | 'config'>;

/** How many bytes must be freed to reach the low threshold; 0 while disk usage is below the high threshold. */
export function bytesToFree({ capacityBytes, availableBytes }: DiskUsage, policy: GarbagePolicy): number {
  if (capacityBytes <= 0) return 0;
  const usedPercent = 100 - Math.floor((availableBytes * 100) / capacityBytes);
  if (usedPercent < policy.highThresholdPercent) return 0;
  return Math.max(0, Math.floor((capacityBytes * (100 - policy.lowThresholdPercent)) / 100) - availableBytes);
}

/**
 * The images that garbage collection may remove, in the kubelet's order: least recently used first, then oldest first. Excludes
 * images that are pinned, in use, or younger than the minimum age, and named images that were loaded, which no pull brings back.
 * The servers bring uploaded images back.
 */
export function collectable(images: readonly Candidate[], minimumAgeMs: number, now: number): Candidate[] {
  return images
    .filter(({ isPinned, users, createdAt }) => !isPinned && users.length === 0 && now - createdAt >= minimumAgeMs)
    .filter(({ tags, digests }) => digests.length > 0 || tags.every(isUploadName))
    .sort((one, other) => one.lastUsedAt - other.lastUsedAt || one.createdAt - other.createdAt);
}

/** Removes images until the disk is at the low threshold, and the copies of uploaded images that were unused for too long. */
export async function removeGarbage(
  images: readonly Candidate[],
  { policy, now, disk, freedBytes = 0 }: { policy: GarbagePolicy; now: number; disk: DiskUsage; freedBytes?: number },
  remove: (image: Candidate) => Promise<Pick<ImageCollection, 'images' | 'freedBytes'>>,
): Promise<ImageCollection> {
  const result = { disk, wantedBytes: bytesToFree(disk, policy), freedBytes, images: [] as string[] };
  for (const image of collectable(images, policy.minimumAgeMs, now)) {
    const hasExpired = isOnlyUploaded(image) && now - image.lastUsedAt >= (policy.unusedUploadMs ?? Infinity);
    if (result.freedBytes >= result.wantedBytes && !hasExpired) continue;
    const removed = await remove(image);
    result.images.push(...removed.images);
    result.freedBytes += removed.freedBytes;
  }
  return result;
}

/** The layers and blobs that the removed images do not share with the kept ones. */
export function onlyIn(
  removed: readonly ImageRecord[],
  kept: readonly ImageRecord[],
): { readonly layers: string[]; readonly blobs: string[] } {
  const layers = new Set(kept.flatMap((image) => image.layers));
  const blobs = new Set(kept.flatMap((image) => image.blobs));
  return {
    layers: [...new Set(removed.flatMap((image) => image.layers))].filter((layer) => !layers.has(layer)),
    blobs: [...new Set(removed.flatMap((image) => image.blobs))].filter((blob) => !blobs.has(blob)),
  };
}
