import {
  copyAgeMs,
  type CopyStatus,
  hasDiverged,
  isLaterSnapshot,
  isPrimaryLost,
  isSameGeneration,
  missingSnapshots,
  type PoolRecords,
  type ReplicatedVolume,
  type VolumePool,
} from '#volumes/replicated';
import { type DataItem } from './data-item';

/** What the API says about replicated volumes. */
export interface VolumeFacts {
  /** Includes those of deleted claims. */
  readonly volumes: readonly ReplicatedVolume[];
  readonly pools: readonly VolumePool[];
  readonly readyNodes: readonly string[];
  /** The names of the PersistentVolumes in the phase `Bound`. If this is undefined, every local volume counts as bound. */
  readonly boundVolumes?: readonly string[];
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** What one server has of a volume, by its record or by its last report. */
interface HeldCopy extends Pick<CopyStatus, 'generation' | 'generationId' | 'primary' | 'kept' | 'named'> {
  /** It has the writable files. */
  readonly hasLive: boolean;
  /** Its latest complete snapshot. */
  readonly current?: string;
}

const MAX_CURRENT_AGE_MS = 60_000;

/**
 * The data that would be gone without this copy, as far as the other servers do not report it as intact.
 * @param canMove the node runs, so that it can hand the volume over to a standby
 */
export function findSoleData(
  volume: ReplicatedVolume,
  node: string,
  copy: HeldCopy,
  cluster: VolumeFacts,
  canMove = false,
): DataItem[] {
  const { metadata, spec, status } = volume;
  const item = { volume: metadata.name, claim: spec.isReleased ? undefined : spec.claim };
  const others = listIntactCopies(volume, cluster).filter((other) => other !== node);
  const isElsewhere = (snapshot: string): boolean =>
    others.some((other) => Object.values(status.copies[other]?.named ?? {}).includes(snapshot));
  const snapshots = listSnapshots(item, copy, spec.discarded).filter(
    ({ kind, snapshot = '' }) => kind === 'kept-snapshot' || !isElsewhere(snapshot),
  );
  const hasSuccessor = (): boolean => {
    // A copy from another generation may have writes that the volume lacks, and has not put them aside yet.
    if (!isSameGeneration(copy, spec))
      return !copy.hasLive && !hasDiverged(copy, copy.current!, spec.handovers) && others.includes(spec.primary);
    if (spec.primary === node) return canMove && listCurrentStandbys(volume, cluster).length > 0;
    const hasAll = (other: string): boolean =>
      other === spec.primary || !isLaterSnapshot(copy.current!, status.copies[other]!.snapshot!);
    return !copy.hasLive && others.some(hasAll);
  };
  const hasData = copy.hasLive || copy.current !== undefined;
  return hasData && !hasSuccessor() ? [{ ...item, kind: 'only-copy' }, ...snapshots] : snapshots;
}

/** The kept and named snapshots of a copy, except those that a person has deleted. */
export function listSnapshots(
  item: Pick<DataItem, 'volume' | 'claim'>,
  { kept = [], named = {} }: Pick<HeldCopy, 'kept' | 'named'>,
  discarded: readonly string[] = [],
): DataItem[] {
  const all = [
    ...kept.map((snapshot): DataItem => ({ ...item, kind: 'kept-snapshot', snapshot })),
    ...Object.entries(named).map(([name, snapshot]): DataItem => ({ ...item, kind: 'named-snapshot', snapshot, name })),
  ];
  return all.filter(({ snapshot, name }) => !discarded.some((one) => one === snapshot || one === name));
}

/** The standbys that are intact, and follow the primary. */
export function listCurrentStandbys(volume: ReplicatedVolume, cluster: VolumeFacts): string[] {
  return listIntactCopies(volume, cluster).filter((node) => {
    const copy = volume.status.copies[node]!;
    const ageMs = copyAgeMs(copy, true, cluster.now);
    return (
      node !== volume.spec.primary &&
      !copy.isCutOff &&
      ageMs <= MAX_CURRENT_AGE_MS &&
      missingSnapshots(volume, node).length === 0
    );
  });
}

/** The ready nodes that report a complete, undamaged copy in the volume's generation, and are to keep it. */
function listIntactCopies(volume: ReplicatedVolume, { readyNodes }: VolumeFacts): string[] {
  const { spec, status } = volume;
  const isReady = (node: string): boolean => readyNodes.includes(node);
  const isPrimaryWell = spec.source === undefined && !spec.awaitsPrimary && !isPrimaryLost(volume, isReady);
  return Object.keys(status.copies).filter((node) => {
    const copy = status.copies[node]!;
    const isOutdated = !isSameGeneration(copy, spec) || (spec.lineage !== undefined && copy.lineage !== spec.lineage);
    if (!isReady(node) || isOutdated || copy.error !== undefined || copy.isDamaged) return false;
    return node === spec.primary ? isPrimaryWell : copy.snapshot !== undefined && !spec.retired.includes(node);
  });
}

/** The volumes that have data in a server's pool, by their claims if the records know those. Empty if the pool cannot be read. */
export function listRoles(
  records: Readonly<PoolRecords> | string,
  self: string,
): Record<'primary' | 'standby', string[]> {
  const roles: Record<'primary' | 'standby', string[]> = { primary: [], standby: [] };
  for (const [volume, { owner, primary, hasLive, current }] of Object.entries(
    typeof records === 'string' ? {} : records,
  ))
    if (hasLive || current !== undefined) roles[primary === self ? 'primary' : 'standby'].push(owner?.claim ?? volume);
  return roles;
}

export function describeUnreadPool(records: Readonly<PoolRecords> | string): string[] {
  return typeof records === 'string' ? [`which replicated volumes this server has: ${records}`] : [];
}
