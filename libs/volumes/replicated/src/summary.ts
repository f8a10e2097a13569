import { copyAgeMs } from './health';
import { type ReplicatedVolume } from './objects';
import { findVolumeProblems } from './problems';

/** A replicated volume in the JSON output of `nestor volume list` and `nestor status`. */
export interface VolumeSummary {
  readonly claim: string;
  readonly volume: string;
  /** The claim is gone, or has another volume by now. */
  readonly isReleased?: boolean;
  readonly bytes: number;
  readonly usedBytes?: number;
  readonly primary: string;
  readonly movingTo?: string;
  /** The age is null for a standby that has no copy yet. */
  readonly standbys: readonly { readonly node: string; readonly ageSeconds: number | null }[];
  /** How many snapshots failovers have kept. */
  readonly kept: number;
  readonly problem?: string;
}

/** Sorted by claim, with the volumes that have none at the end. */
export function summarizeVolumes(
  volumes: readonly ReplicatedVolume[],
  isReady: (node: string) => boolean,
  now: number,
): VolumeSummary[] {
  const summaries = volumes.map((volume): VolumeSummary => {
    const {
      metadata,
      spec,
      status: { copies },
    } = volume;
    const [problem] = findVolumeProblems(volume, isReady, now);
    return {
      claim: spec.claim,
      volume: metadata.name,
      isReleased: spec.isReleased,
      bytes: spec.bytes,
      usedBytes: copies[spec.primary]?.usedBytes,
      primary: spec.primary,
      movingTo: spec.move?.to,
      standbys: spec.standbys.map((node) => {
        const ageMs = copyAgeMs(copies[node], isReady(node), now);
        return { node, ageSeconds: ageMs === Infinity ? null : ageMs / 1000 };
      }),
      kept: Object.values(copies).flatMap(({ kept = [] }) => kept).length,
      problem: problem && `${problem.summary}. Next: ${problem.nextStep}`,
    };
  });
  return summaries.sort(
    (a, b) => Number(a.isReleased ?? false) - Number(b.isReleased ?? false) || a.claim.localeCompare(b.claim),
  );
}
