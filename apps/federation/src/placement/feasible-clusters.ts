import { type Toleration } from '#api';
import { type Cluster } from '#api/federation';
import { type DeepReadonly } from '#machinery';
import { tolerates } from '#pods';

export type ClusterView = DeepReadonly<Cluster>;
type Tolerations = DeepReadonly<Toleration[]>;

export interface Feasibility {
  readonly isFeasible: boolean;
  /** When a toleration ends. */
  readonly changesAt?: number;
}

/**
 * Whether a cluster may have an object. `NoSchedule` keeps new objects away, `NoExecute` also removes those that are there, after the
 * `tolerationSeconds` of a matching toleration.
 * @param isPlaced the cluster has the object
 * @param now in milliseconds since the epoch
 */
export function feasibility(
  { metadata, spec }: ClusterView,
  tolerations: Tolerations,
  isPlaced: boolean,
  now: number,
): Feasibility {
  if (metadata?.deletionTimestamp !== undefined) return { isFeasible: false };
  let changesAt = Infinity;
  for (const taint of spec.taints ?? []) {
    if (taint.effect === 'PreferNoSchedule' || (taint.effect === 'NoSchedule' && isPlaced)) continue;
    const matching = tolerations.filter((toleration) => tolerates(toleration, taint));
    if (matching.length === 0) return { isFeasible: false };
    if (taint.effect !== 'NoExecute' || taint.timeAdded === undefined) continue;
    // As for pods, the shortest toleration counts.
    const seconds = Math.min(...matching.map(({ tolerationSeconds = Infinity }) => Math.max(0, tolerationSeconds)));
    const end = Date.parse(taint.timeAdded) + seconds * 1000;
    if (end <= now) return { isFeasible: false };
    changesAt = Math.min(changesAt, end);
  }
  return { isFeasible: true, ...(changesAt === Infinity ? {} : { changesAt }) };
}
