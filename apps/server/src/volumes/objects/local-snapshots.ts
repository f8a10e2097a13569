import { formatTime } from '#machinery';
import { type Snapshot } from '#servers-api';
import { isKeptSnapshot, type LocalSnapshot } from '#volumes';

/** The snapshots of a local volume, as the commands and the dashboard list them. */
export function describeLocalSnapshots(node: string, snapshots: readonly LocalSnapshot[] = []): Snapshot[] {
  return snapshots.map((one) => ({
    name: one.name,
    time: formatSnapshotTime(one),
    kind: isKeptSnapshot(one) ? 'kept' : 'named',
    nodes: [node],
  }));
}

export function formatSnapshotTime({ time }: LocalSnapshot): string {
  return formatTime(Date.parse(time));
}
