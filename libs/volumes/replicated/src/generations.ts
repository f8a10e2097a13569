import { type Generation, type Handover, type Move, type VolumeSpec } from './objects';
import { isLaterSnapshot } from './snapshot-names';

/** What a disk records about the generation of its copy. */
interface History extends Generation {
  readonly handovers?: readonly Handover[];
  /** The ID of the last recovery at the time when the store last agreed with the copy. */
  readonly recovery?: string;
}

export function isSameGeneration(a: Generation, b: Generation): boolean {
  // Version 0.2.0 neither keeps nor reports the ID.
  const hasSameId = a.generationId === undefined || b.generationId === undefined || a.generationId === b.generationId;
  return a.generation === b.generation && a.primary === b.primary && hasSameId;
}

/** The handovers from the end of `generation` on. Empty unless they list that generation as an ancestor. */
export function handoversSince(generation: Generation, handovers: readonly Handover[]): readonly Handover[] {
  const index = handovers.findIndex((one) => isSameGeneration({ ...one, primary: one.from }, generation));
  return index < 0 ? [] : handovers.slice(index);
}

/** Whether the volume's present generation lacks writes of a snapshot from an earlier one. Also true if that is not known. */
export function hasDiverged(generation: Generation, snapshot: string, handovers: readonly Handover[]): boolean {
  const missed = handoversSince(generation, handovers);
  return missed.length === 0 || missed.some((one) => isLaterSnapshot(snapshot, one.snapshot));
}

/** A history that does not reach back to `earlier`, because it is short or from version 0.2.0, counts as a descendant. */
export function descendsFrom(later: History, earlier: Generation): boolean {
  const { generation, handovers = [] } = later;
  const reachesBack = handovers.some((one) => one.generation <= earlier.generation);
  return generation > earlier.generation && (!reachesBack || handoversSince(earlier, handovers).length > 0);
}

/**
 * Whether the volume has continued in the history of `other`, and not in that of `copy`. A descendant does not count if the cluster has
 * gone on without it after a recovery.
 * @param recoveries of the cluster, the oldest first
 */
export function supersedes(other: History, copy: History, recoveries: readonly { readonly id: string }[]): boolean {
  const lastAgreement = ({ recovery }: History): number => recoveries.findIndex(({ id }) => id === recovery);
  const lead = lastAgreement(other) - lastAgreement(copy);
  return lead === 0 ? descendsFrom(other, copy) : lead > 0 && !isSameGeneration(other, copy);
}

/** The ID of the last recovery after which the spec's history was confirmed. Undefined if there is none. */
export function lastConfirmedLineage({ lineage, awaitsPrimary, confirmedIn }: VolumeSpec): string | undefined {
  return awaitsPrimary ? confirmedIn : lineage;
}

/** What the target of a move reports in `readyFor`. A node of version 0.2.0 knows no rollback, and so never confirms one. */
export function confirmationOf({ id, snapshots }: Move): string {
  return snapshots === undefined ? id : `rollback ${id}`;
}

/** The ID in the field `lineage`. Recoveries of version 0.2.0 have none, because nodes of that version could not report it. */
export function lineageOf(recovery?: { readonly id: string; readonly version?: string }): string | undefined {
  return recovery?.version === undefined ? undefined : recovery.id;
}
