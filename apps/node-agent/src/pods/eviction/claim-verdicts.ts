import { type DirectorySize } from '#host';
import { type ClaimDiskState } from '#volumes';

/** The bytes or the inodes of the node's disk. */
export interface DiskLevel {
  readonly unit: keyof DirectorySize;
  readonly available: number;
  /** The hard eviction threshold. */
  readonly threshold: number;
  /** Above the threshold. With less available, the disk is low. */
  readonly margin: number;
}

export interface ClaimUse {
  readonly sizeBytes: number;
  readonly used: DirectorySize;
  /** Its use before the disk became low, or when the node last stopped a writer. */
  readonly baseline: DirectorySize;
  readonly state?: ClaimDiskState;
}

/** Less than this is not worth ending a pod for. By default it is just more than the rotated logs of a container. */
export function significantAmount(threshold: number): number {
  return Math.min(threshold / 10, 64 * 2 ** 20);
}

export function hasGrown({ used, baseline }: ClaimUse, { unit, threshold }: DiskLevel): boolean {
  return used[unit] - baseline[unit] >= significantAmount(threshold);
}

/**
 * The claims whose writers must stop on a low disk. Claims beyond their size come first. Another claim is only chosen below the
 * threshold, and only if claims have taken most of the space.
 * @param taken by how much the available space has fallen since the baselines
 */
export function claimsToStop<Use extends ClaimUse>(claims: readonly Use[], level: DiskLevel, taken: number): Use[] {
  const [significant, isShort] = [significantAmount(level.threshold), level.available < level.threshold];
  const growth = ({ used, baseline }: Use): number => Math.max(0, used[level.unit] - baseline[level.unit]);
  const oversized = claims
    .filter(({ used, sizeBytes }) => level.unit === 'usedBytes' && used.usedBytes - sizeBytes >= significant)
    .filter((claim) => hasGrown(claim, level) || (isShort && claim.state !== 'StoppedBeyondSize'));
  if (oversized.length > 0 || !isShort) return oversized;
  if (claims.reduce((sum, claim) => sum + growth(claim), 0) < Math.max(significant, taken / 2)) return [];
  return claims.toSorted((a, b) => growth(b) - growth(a)).slice(0, 1);
}

/** Writers stay stopped while the disk is low. If the claim's size was the reason, they also go on once the files fit. */
export function nextClaimState(claim: ClaimUse, isLow: boolean, mustStop: boolean): ClaimDiskState | undefined {
  const isBeyond = claim.used.usedBytes > claim.sizeBytes;
  if (mustStop || (isLow && claim.state === 'StoppedOnFullDisk'))
    return isBeyond ? 'StoppedBeyondSize' : 'StoppedOnFullDisk';
  if (!isBeyond) return undefined;
  return isLow ? (claim.state ?? 'BeyondSize') : 'BeyondSize';
}
