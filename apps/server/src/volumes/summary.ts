import {
  findVolumeProblems,
  type Problem,
  summarizeAdvice,
  summarizeWithEvidence,
  type VolumeSurroundings,
} from '#diagnosis';
import { type VolumeSummary } from '#servers-api';
import { copyAgeMs, type ReplicatedVolume } from '#volumes/replicated';
import { type ClaimFacts } from './unclaimed/unclaimed-data';

/** Sorted by claim, with the volumes that have none at the end. */
export function summarizeVolumes(
  volumes: readonly ReplicatedVolume[],
  surroundings: VolumeSurroundings,
): VolumeSummary[] {
  return volumes
    .map((volume) => summarizeVolume(volume, surroundings))
    .sort((a, b) => Number(a.isReleased ?? false) - Number(b.isReleased ?? false) || a.claim.localeCompare(b.claim));
}

export function summarizeVolume(volume: ReplicatedVolume, surroundings: VolumeSurroundings): VolumeSummary {
  const { isReady, now } = surroundings;
  const {
    metadata,
    spec,
    status: { copies },
  } = volume;
  const cause: Problem | undefined = findVolumeProblems(volume, surroundings)[0];
  return {
    claim: spec.claim,
    volume: metadata.name,
    isReleased: spec.isReleased,
    bytes: spec.bytes,
    usedBytes: copies[spec.primary]?.usedBytes,
    primary: spec.primary,
    isPrimaryReady: isReady(spec.primary),
    movingTo: spec.move?.to,
    standbys: spec.standbys.map((node) => {
      const ageMs = copyAgeMs(copies[node], isReady(node), now);
      return { node, ageSeconds: ageMs === Infinity ? null : ageMs / 1000, isReady: isReady(node) };
    }),
    kept: Object.values(copies).flatMap(({ kept = [] }) => kept).length,
    cause,
    problem: cause && `${summarizeWithEvidence(cause)}. Next: ${summarizeAdvice(cause)}`,
  };
}

/** What the problems of volumes depend on, as far as the facts about claims have it. */
export function surroundingsIn(
  { readyNodes, unknownCopies }: ClaimFacts,
  now: number,
  lineage: string | undefined,
): VolumeSurroundings {
  // `unknownCopies` has an entry for each pool.
  return { isReady: (node) => readyNodes.includes(node), now, pools: Object.keys(unknownCopies), lineage };
}
