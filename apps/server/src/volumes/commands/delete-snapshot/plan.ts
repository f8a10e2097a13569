import { formatTime } from '#machinery';
import { type Plan, type Refusal, refuse } from '#plans';
import { parseSnapshot, type ReplicatedVolume } from '#volumes/replicated';
import { findSnapshot } from '../rollback/plan';

export interface DeleteSnapshotPlan extends Plan {
  readonly kind: 'delete-snapshot';
  /** The names of its subvolumes in the pools. A later snapshot with the same name has others. */
  readonly subvolumes: readonly string[];
}

/** The copies of a named or kept snapshot, including those that are being deleted. */
export function findCopies({ status }: ReplicatedVolume, name: string): { node: string; subvolume: string }[] {
  return Object.entries(status.copies).flatMap(([node, { kept, named = {} }]) => {
    if (kept?.includes(name)) return { node, subvolume: name };
    return Object.hasOwn(named, name) ? { node, subvolume: named[name]! } : [];
  });
}

/** Deletes a named snapshot, or one that was kept aside, on all servers. */
export function planDeleteSnapshot(
  volume: ReplicatedVolume,
  name: string,
  now: number,
): DeleteSnapshotPlan | Refusal<'no-snapshot' | 'expires'> {
  const { metadata, spec } = volume;
  const copies = findCopies(volume, name);
  if (copies.length === 0) {
    const found = findSnapshot(volume, name, now);
    if (found.kind === 'refusal') return found;
    return refuse('expires', `${found.name} is an hourly or daily snapshot, which expires by itself`);
  }
  const subvolumes = [...new Set(copies.map(({ subvolume }) => subvolume))].sort();
  const isKept = subvolumes.includes(name);
  const isRequested = spec.discarded?.includes(name) === true;
  const time = formatTime(parseSnapshot(subvolumes[0]!).time);
  const rescue = `To save its data first: nestor volume restore ${spec.claim} ${name} --as <new claim>`;
  return {
    kind: 'delete-snapshot',
    subvolumes,
    lines: [
      `This deletes the snapshot ${name} of ${spec.claim} on all servers. It was taken at ${time}${isKept ? ', when its server returned; its writes are older' : ''}.`,
      ...(isRequested ? ['An earlier command has requested that already.'] : []),
      ...(isRequested || spec.isReleased ? [] : [rescue]),
    ],
    deletes: [
      { what: isKept ? `the kept snapshot ${name}, with writes that the volume lacks` : `the snapshot ${name}` },
    ],
    reliesOn: { uid: metadata.uid, subvolumes },
    question: 'Delete this snapshot for good?',
  };
}
