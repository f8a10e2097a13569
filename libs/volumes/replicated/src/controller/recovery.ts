import { descendsFrom, handoversSince, isSameGeneration, lastConfirmedLineage } from '../generations';
import { type Generation, type ReplicatedVolume, type UnknownCopy, type VolumeSpec } from '../objects';
import { compareSnapshots, NO_SNAPSHOT, parseSnapshot } from '../snapshot-names';

// After a recovery the store may be older than the disks. A spec then awaits its primary, and meanwhile follows any disk that continues its
// history. Once the primary confirms it, or a person promotes a copy, that history is in use: every other one is kept aside.
// That choice outlasts further recoveries, through `confirmedIn`.

/** The volume without the entries of nodes that have not reported since the recovery. */
export function withoutStaleCopies(volume: ReplicatedVolume, lineage: string | undefined): ReplicatedVolume {
  const all = Object.entries(volume.status.copies);
  const fresh = all.filter(([, copy]) => copy.lineage === lineage);
  return fresh.length === all.length ? volume : { ...volume, status: { copies: Object.fromEntries(fresh) } };
}

/** Whether the claim's name has data from after this volume's creation, in a volume that the store has forgotten. */
export function hasSuccessor({ metadata, spec }: ReplicatedVolume, unknownCopies: readonly UnknownCopy[]): boolean {
  const createdAt = Date.parse(metadata.creationTimestamp ?? '');
  const isLater = ({ claim, snapshot = NO_SNAPSHOT }: UnknownCopy): boolean =>
    claim === spec.claim && parseSnapshot(snapshot).time > createdAt;
  return !spec.isReleased && unknownCopies.some(isLater);
}

/**
 * The next spec, or undefined if the disks give no reason to change it.
 * @param volume without stale copies
 * @param isContested it has a successor, so no pod starts until a person has chosen
 */
export function reconcileWithDisks(
  { spec, status: { copies } }: ReplicatedVolume,
  lineage: string | undefined,
  isContested: boolean,
): VolumeSpec | undefined {
  // Requests from before the recovery may have been called off since.
  if (spec.lineage !== lineage) {
    const calledOff = { move: undefined, retired: [], deletedAt: undefined };
    return { ...spec, ...calledOff, lineage, awaitsPrimary: true, confirmedIn: lastConfirmedLineage(spec) };
  }
  const own = copies[spec.primary];
  const confirmed = isContested ? undefined : { ...spec, awaitsPrimary: undefined };
  if (own?.isWritable && isSameGeneration(own, spec)) return spec.awaitsPrimary ? confirmed : undefined;
  const candidates = Object.values(copies).filter(({ isAbandoned }) => !isAbandoned);
  // The primary's own disk is followed at any time, since nobody can have written to the spec's generation after it has left that.
  const [latest] = (spec.awaitsPrimary ? candidates : [own ?? []].flat())
    .filter((copy) => descendsFrom(copy, spec))
    .sort((a, b) => b.generation - a.generation);
  if (latest !== undefined) {
    const standbys = [spec.primary, ...spec.standbys].filter((node) => node !== latest.primary).sort();
    const fenced = [spec.primary].filter((node) => node !== latest.primary);
    const cleared = { retired: [], move: undefined, source: undefined, lastSwitch: undefined };
    return { ...spec, ...historyIn(latest), ...cleared, standbys, fenced };
  }
  if (!spec.awaitsPrimary || own === undefined) return undefined;
  const isOnAnotherBranch = !isSameGeneration(own, spec) && handoversSince(own, spec.handovers).length === 0;
  return isOnAnotherBranch || spec.source !== undefined ? confirmed : undefined;
}

/**
 * Where a volume continues whose object the store has lost: in the latest generation that a disk knows.
 * @param copiesByNode not empty
 */
export function adoptedSpec(
  copiesByNode: ReadonlyMap<string, UnknownCopy>,
): Generation & Pick<VolumeSpec, 'handovers'> {
  const [latest] = [...copiesByNode.values()].sort(
    (a, b) => b.generation - a.generation || compareSnapshots(b.snapshot ?? NO_SNAPSHOT, a.snapshot ?? NO_SNAPSHOT),
  );
  return historyIn(latest!);
}

function historyIn(
  copy: Generation & Partial<Pick<VolumeSpec, 'handovers'>>,
): Generation & Pick<VolumeSpec, 'handovers'> {
  const { generation, generationId, primary, handovers = [] } = copy;
  return { generation, generationId, primary, handovers };
}
