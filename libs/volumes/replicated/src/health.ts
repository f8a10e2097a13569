import { formatDuration } from '#machinery';
import { isSameGeneration } from './generations';
import { type CopyStatus, replicated, type ReplicatedVolume } from './objects';
import { parseSnapshot } from './snapshot-names';

export type Volume = Pick<ReplicatedVolume, 'spec' | 'status'>;
export type IsReady = (node: string) => boolean;

/** A snapshot of a volume on one node. */
export interface SnapshotCopy {
  /** What commands call it. */
  readonly name: string;
  /** The name of its subvolume. */
  readonly snapshot: string;
  /** `kept`: it has writes that a failover or a recovery has left behind. `named`: somebody has asked for it. */
  readonly kind: 'kept' | 'named' | 'history';
  readonly node: string;
}

/** A standby has every write that is older than this. Infinite if it has no copy. */
export function copyAgeMs(copy: CopyStatus | undefined, isReady: boolean, now: number): number {
  if (copy?.snapshot === undefined) return Infinity;
  if (copy.isCurrent && isReady) return 0;
  return Math.max(0, now - (copy.asOf === undefined ? parseSnapshot(copy.snapshot).time : Date.parse(copy.asOf)));
}

export function describeAge(ms: number): string {
  if (ms === Infinity) return 'not following yet';
  return ms === 0 ? 'current' : `${formatDuration(Math.ceil(ms / 1000) * 1000)} old`;
}

/** Whether a failover is allowed. Otherwise a planned move is possible, which loses nothing. */
export function isPrimaryLost({ spec, status: { copies } }: Volume, isReady: IsReady): boolean {
  const witnesses = spec.standbys.filter(isReady).map((node) => copies[node]);
  const isCutOff = (copy?: CopyStatus): boolean => copy?.generation === spec.generation && copy.isCutOff === true;
  return (
    !isReady(spec.primary) ||
    copies[spec.primary]?.error !== undefined ||
    (witnesses.length > 0 && witnesses.every(isCutOff))
  );
}

/** Whether the node has a complete copy, without writes that the current generation lacks. */
export function isPromotable({ spec, status: { copies } }: Volume, node: string): boolean {
  return node !== spec.primary && copies[node]?.snapshot !== undefined && isSameGeneration(copies[node], spec);
}

export function hasIntactCopy(volume: Volume, node: string): boolean {
  return isPromotable(volume, node) && !volume.status.copies[node]!.isDamaged;
}

/** The ready node with the youngest copy of all these volumes. A damaged copy comes last. */
export function freshestCopy(
  volumes: readonly Volume[],
  isReady: IsReady,
  now: number,
): { readonly node: string; readonly ageMs: number; readonly isDamaged: boolean } | undefined {
  return Object.keys(volumes[0]?.status.copies ?? {})
    .filter((node) => isReady(node) && volumes.every((volume) => isPromotable(volume, node)))
    .map((node) => ({
      node,
      ageMs: Math.max(...volumes.map(({ status }) => copyAgeMs(status.copies[node], true, now))),
      isDamaged: volumes.some(({ status }) => status.copies[node]!.isDamaged === true),
    }))
    .sort((a, b) => Number(a.isDamaged) - Number(b.isDamaged) || a.ageMs - b.ageMs)[0];
}

/** The snapshots that nodes report, except those that are being deleted. */
export function snapshotCopies({ spec, status }: Volume): SnapshotCopy[] {
  const all = Object.entries(status.copies).flatMap(
    ([node, { kept = [], named = {}, history = [] }]): SnapshotCopy[] => [
      ...kept.map((snapshot) => ({ name: snapshot, snapshot, kind: 'kept', node }) as const),
      ...Object.entries(named).map(([name, snapshot]) => ({ name, snapshot, kind: 'named', node }) as const),
      ...history.map((snapshot) => ({ name: snapshot, snapshot, kind: 'history', node }) as const),
    ],
  );
  return all.filter(({ name }) => !spec.discarded?.includes(name));
}

/** The named snapshots that the primary lacks, as after a failover to a standby that had not copied them yet. */
export function strandedSnapshots(volume: Volume): SnapshotCopy[] {
  const { named = {} } = volume.status.copies[volume.spec.primary] ?? {};
  return snapshotCopies(volume).filter(({ kind, name }) => kind === 'named' && named[name] === undefined);
}

/** The primary's named snapshots that the node has not copied yet, by the names of their subvolumes. */
export function missingSnapshots({ spec, status: { copies } }: Volume, node: string): string[] {
  return Object.entries(copies[spec.primary]?.named ?? {})
    .filter(([name]) => copies[node]?.named?.[name] === undefined && !spec.discarded?.includes(name))
    .map(([, snapshot]) => snapshot);
}

/** Why the volume cannot get a snapshot with this name now. */
export function whyNoSnapshot(volume: Volume, name: string): string | undefined {
  const { requests = [], discarded = [], primary } = volume.spec;
  const taken = new Set(snapshotCopies(volume).flatMap((one) => (one.kind === 'named' ? one.name : [])));
  if (taken.has(name) || discarded.includes(name)) return `it has a snapshot ${name}`;
  if (taken.size + requests.filter((other) => other !== name).length >= replicated.maxNamedSnapshots)
    return `it has ${replicated.maxNamedSnapshots} named snapshots, which is the limit; delete one`;
  if (volume.status.copies[primary]?.isOverdrawn)
    return `its snapshots need more space than the pool on ${primary} has for them; delete one, or enlarge the pools`;
  return undefined;
}
