import { descendsFrom, handoversSince, hasDiverged, lastConfirmedLineage } from '../generations';
import { type VolumeSpec } from '../objects';
import { compareSnapshots, parseSnapshot } from '../snapshot-names';
import { type CopyRecord, RECENT_SNAPSHOTS } from './records';

// The states of a copy, and all changes between them. Each function changes a draft of the record, which counts once it is saved.
//
// Invariant: only `retire` gives up `current` without a successor or a place in `kept`, and only when the controller has seen enough
// standbys catch up, and the primary itself has just offered the volume. So a node never deletes the last copy on its own.

/**
 * - `Empty`: no data from which the volume could go on. There may be kept snapshots.
 * - `Standby`: `current` is a complete copy.
 * - `Damaged`: a part of `current` cannot be read. It stays until a full copy has arrived, because it may be the last one.
 * - `Writable`: the subvolume `live` has the data, and `current` is its latest snapshot, if it has one.
 */
export type CopyState = 'Empty' | 'Standby' | 'Damaged' | 'Writable';

/** The record stores flags, so that version 0.2.0 still reads it after an upgrade has failed. */
export function copyState({ hasLive, current, isDamaged }: CopyRecord): CopyState {
  if (hasLive) return 'Writable';
  if (current === undefined) return 'Empty';
  return isDamaged ? 'Damaged' : 'Standby';
}

/**
 * Whether the copy looks like a continuation of the spec's history, but has had no part in it since that history was last confirmed.
 * @param recoveries of the cluster, the oldest first
 */
export function isAbandoned(
  record: CopyRecord,
  spec: VolumeSpec,
  recoveries: readonly { readonly id: string }[],
): boolean {
  const confirmed = recoveries.findIndex(({ id }) => id === lastConfirmedLineage(spec));
  if (confirmed < 0 || !descendsFrom(record, spec)) return false;
  return !recoveries.slice(confirmed).some(({ id }) => id === record.recovery);
}

export interface OfferedVolume {
  readonly name: string;
  readonly snapshot: string;
  /** The ID of a planned move, if no write can follow this snapshot. */
  readonly finalFor?: string;
  readonly named?: Readonly<Record<string, string>>;
  readonly discarded?: CopyRecord['discarded'];
  readonly gaps?: CopyRecord['gaps'];
}

const MAX_GAPS = 8;
const MAX_DISCARDED = 8;

/** Forgets the snapshots that are not on the disk, and the names that a person has deleted. */
export function dropMissing(record: CopyRecord, isPresent: (name: string) => boolean, spec?: VolumeSpec): void {
  record.snapshots = record.snapshots.filter(isPresent);
  record.kept = record.kept.filter(isPresent);
  if (!isPresent(record.current ?? '')) delete record.current;
  for (const [name, snapshot] of Object.entries(record.named ?? {})) {
    const isDiscarded = spec?.discarded?.includes(name);
    if (isDiscarded) record.discarded = [...(record.discarded ?? []), [name, snapshot] as const].slice(-MAX_DISCARDED);
    if (isDiscarded || !isPresent(snapshot)) delete record.named![name];
  }
}

/**
 * Any state → `Standby`, `Damaged` or `Empty`, in the spec's generation. A copy with writes that this generation lacks is kept aside, and
 * so is one of which that is not known. A writable copy must have a snapshot of its last state.
 */
export function enterGeneration(record: CopyRecord, spec: VolumeSpec, node: string): void {
  if (record.current !== undefined && hasDiverged(record, record.current, spec.handovers)) keepAside(record);
  // This node may have been made the primary, and have failed before it wrote anything. It still reports that generation, so that
  // the controller can remove its entry from `spec.losses`.
  const missed = handoversSince(record, spec.handovers).findLast(({ from }) => from === node);
  if (missed !== undefined || record.hasLive) record.wasPrimaryIn = missed?.generation ?? record.generation;
  record.generation = spec.generation;
  record.generationId = spec.generationId ?? '';
  record.primary = spec.primary;
  record.hasLive = false;
  delete record.gaps;
  // A deleted name may have been used again since, and the former primary may have the only copy of that snapshot.
  delete record.discarded;
}

/** `Standby`, `Damaged`, or `Empty` with a rollback → `Writable`, after `live` was made from the snapshot `start`. */
export function becomeWritable(record: CopyRecord, spec: VolumeSpec, start: string): void {
  const { current } = record;
  if (current !== undefined && current !== start) nameSnapshot(record, `before-rollback-${spec.generation}`, current);
  if (record.kept.includes(start)) nameSnapshot(record, start, start);
  // Generation numbers can repeat after a recovery. A stale `wasPrimaryIn` would hide the lost writes of this generation's failover.
  if ((record.wasPrimaryIn ?? 0) >= spec.generation) delete record.wasPrimaryIn;
  record.hasLive = true;
  record.pins = Object.fromEntries(spec.standbys.map((node) => [node, record.snapshots.slice(-RECENT_SNAPSHOTS)]));
  delete record.isDamaged;
}

/**
 * `Writable` → `Writable`.
 * @param followsRestart the disk may have gone back in time since the previous snapshot
 */
export function addOwnSnapshot(record: CopyRecord, snapshot: string, followsRestart: boolean): void {
  const previous = hasOwnSnapshot(record) ? parseSnapshot(record.current!).time : 0;
  if (previous === 0 || followsRestart)
    record.gaps = [...(record.gaps ?? []), { after: previous, before: parseSnapshot(snapshot).time }].slice(-MAX_GAPS);
  record.snapshots.push(snapshot);
  record.current = snapshot;
}

/**
 * Whether the primary of the same generation has lost this copy's last state, as after the rollback of a virtual machine.
 * @param asOf of the offer
 */
export function isUnknownToPrimary({ current }: CopyRecord, offered: OfferedVolume, asOf: number): boolean {
  if (current === undefined) return false;
  const [own, theirs] = [parseSnapshot(current), parseSnapshot(offered.snapshot)];
  const gaps = [...(offered.gaps ?? []), { after: theirs.time, before: asOf }];
  return (
    own.generation === theirs.generation && gaps.some(({ after, before }) => after < own.time && own.time < before)
  );
}

/** `Empty`, `Standby` or `Damaged` → `Standby`, after the offered snapshot was received completely. */
export function acceptSnapshot(record: CopyRecord, offered: OfferedVolume, asOf: number): void {
  if (isUnknownToPrimary(record, offered, asOf)) keepAside(record);
  // Named snapshots may share the damage, so they are copied again.
  for (const [name, snapshot] of Object.entries(record.isDamaged ? (offered.named ?? {}) : {})) {
    delete record.named?.[name];
    record.snapshots = record.snapshots.filter((one) => one !== snapshot);
  }
  record.snapshots = [...record.snapshots.filter((one) => one !== offered.snapshot), offered.snapshot];
  record.kept = record.kept.filter((one) => one !== offered.snapshot);
  record.current = offered.snapshot;
  record.pins = {};
  record.isDamaged = false;
}

/** A kept snapshot that gets a name has been dealt with. */
export function nameSnapshot(record: CopyRecord, name: string, snapshot: string): void {
  record.named = { ...record.named, [name]: snapshot };
  record.discarded &&= record.discarded.filter(([other]) => other !== name);
  record.kept = record.kept.filter((one) => one !== snapshot);
  if (!record.snapshots.includes(snapshot)) record.snapshots = [...record.snapshots, snapshot].sort(compareSnapshots);
}

/** `Standby` or `Damaged` → `Empty`, while the primary offers the volume. */
export function retire(record: CopyRecord, offered: OfferedVolume, asOf: number): void {
  if (isUnknownToPrimary(record, offered, asOf)) keepAside(record);
  record.snapshots = [...record.kept];
  record.pins = {};
  delete record.current;
  delete record.named;
}

export function hasOwnSnapshot({ current, generation }: CopyRecord): boolean {
  return current !== undefined && parseSnapshot(current).generation === generation;
}

function keepAside(record: CopyRecord): void {
  if (!record.kept.includes(record.current!)) record.kept.push(record.current!);
  delete record.current;
}
