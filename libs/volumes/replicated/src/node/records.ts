import { type Generation, type Handover, type VolumeSpec } from '../objects';
import { parseSnapshot } from '../snapshot-names';

/** The name of the writable subvolume. All others are read-only snapshots. */
export const LIVE = 'live';

/**
 * What a node knows about its copy of a volume. A subvolume that its record does not name is incomplete, and is deleted. copy-states.ts has
 * the states that these fields stand for, and their changes.
 */
export interface CopyRecord {
  generation: Generation['generation'];
  generationId?: Generation['generationId'];
  primary: Generation['primary'];
  /** How this generation came about. */
  handovers?: readonly Handover[];
  /** The ID of the last recovery at the time when the store last agreed with this record. */
  recovery?: string;
  /** The last generation in which this node was the primary. */
  wasPrimaryIn?: number;
  hasLive: boolean;
  /** The latest snapshot, unless that has writes that this generation lacks. */
  current?: string;
  /** The oldest first. */
  snapshots: string[];
  /** Those of `snapshots` that only a person deletes. */
  kept: string[];
  /** Those of `snapshots` that somebody has asked for, by name. */
  named?: Record<string, string>;
  /** The latest entries of `named` that a person has deleted. A standby that was still copying one learns of its deletion from these. */
  discarded?: readonly (readonly [name: string, snapshot: string])[];
  /** Whose data this is, as the spec last said. With it, a volume can be adopted after the store has lost its object. */
  owner?: Pick<VolumeSpec, 'claim' | 'bytes' | 'policy'>;
  /** On the primary, by standby: the snapshots that its next increment may be based on. */
  pins: Record<string, string[]>;
  /** On the primary: times between which its disk has no snapshot. A standby that has one from such a time has writes that the primary has lost. */
  gaps?: readonly { readonly after: number; readonly before: number }[];
  /** On a standby: when it last read the whole copy. */
  verifiedAt?: number;
  /** No increment may be based on the snapshots. */
  isDamaged?: boolean;
}

export type PoolRecords = Record<string, CopyRecord>;

/** The transactions of btrfs that created and last changed a subvolume. */
export interface Subvolume {
  readonly createdIn: number;
  readonly changedIn: number;
}

/** By volume, and by name. */
export type Inventory<T = Subvolume> = ReadonlyMap<string, ReadonlyMap<string, T>>;

/** The effects of the protocol. Each is durable and atomic, but any may fail. */
export interface Disk {
  /** Includes all writes before the call. */
  list(): Promise<Inventory>;
  mounted(): Promise<ReadonlySet<string>>;
  /** The result is writable if `to` is `LIVE`. */
  snapshot(volume: string, from: string, to: string): Promise<void>;
  /** @param paths `volume/name` */
  remove(paths: readonly string[]): Promise<void>;
  save(records: PoolRecords): Promise<void>;
  /**
   * Nothing writes to the volumes during `work`.
   * @returns false if that is not possible now
   */
  whilePaused(volumes: readonly string[], work: () => Promise<void>): Promise<boolean>;
}

const HOUR_MS = 3_600_000;
/** A standby may be about to ask for the snapshot before the latest. */
export const RECENT_SNAPSHOTS = 2;

export function newRecord({ generation, generationId = '', primary }: VolumeSpec): CopyRecord {
  return { generation, generationId, primary, hasLive: false, snapshots: [], kept: [], pins: {} };
}

/** The last snapshot of each past hour and day (UTC) that has one, as far as the policy keeps them. The oldest is first. */
export function historyOf({ snapshots, kept }: CopyRecord, { policy }: VolumeSpec, now: number): string[] {
  const candidates = snapshots.filter((name) => !kept.includes(name));
  const lastOfEach = (periodMs: number, count: number): string[] => {
    const last = new Map(candidates.map((name) => [Math.floor(parseSnapshot(name).time / periodMs), name]));
    last.delete(Math.floor(now / periodMs));
    return [...last.values()].reverse().slice(0, count);
  };
  const wanted = [...lastOfEach(HOUR_MS, policy.hourlySnapshots), ...lastOfEach(24 * HOUR_MS, policy.dailySnapshots)];
  return candidates.filter((name) => wanted.includes(name));
}

/** The subvolumes that must stay even if the pool is full. */
export function essentialSubvolumes(record: CopyRecord, spec: VolumeSpec): string[] {
  const recent = record.snapshots.filter((name) => !record.kept.includes(name)).slice(-RECENT_SNAPSHOTS);
  const pinned = [spec.primary, ...spec.standbys].flatMap((node) => record.pins[node] ?? []);
  const kept = record.kept.filter((name) => !spec.discarded?.includes(name));
  // The snapshot to which a rollback returns is needed until the new generation has one of its own.
  const hasBegun = record.current !== undefined && parseSnapshot(record.current).generation === spec.generation;
  const starts = [spec.move?.snapshots, hasBegun ? undefined : spec.lastSwitch?.snapshots];
  const named = [record.named, ...starts].flatMap((byName) => Object.values(byName ?? {}));
  return [record.hasLive ? LIVE : [], record.current ?? [], recent, pinned, kept, named].flat();
}
