import {
  type CopyStatus,
  newPersistentVolume,
  newReplicatedVolume,
  type ReplicatedVolume,
  snapshotName,
} from '#volumes/replicated';
import { type GroupFacts } from './volume-move';

const now = Date.UTC(2026, 2, 1, 12);

export function snapshotOfAge(seconds: number): string {
  return snapshotName(1, now - seconds * 1000);
}

export type Copies = Record<string, Partial<CopyStatus>>;

/**
 * The claim `shop/data`, and with `wal` also `shop/wal`. Their primary is `a`.
 * @param ready the letters of the ready nodes
 */
export function groupFacts(ready: string, data: Copies, wal?: Copies): GroupFacts {
  const group = Object.entries({ data, ...(wal && { wal }) }).map(([name, given]): ReplicatedVolume => {
    const volume = newReplicatedVolume(newPersistentVolume(name, {}, {}), { claim: `shop/${name}`, primary: 'a' });
    const copies = Object.entries(given).map(
      ([node, copy]) => [node, { generation: 1, primary: 'a', ...copy }] as const,
    );
    return { ...volume, status: { copies: Object.fromEntries(copies) } };
  });
  return { volume: group[0]!, group, pods: [], isReady: (node) => ready.includes(node), now };
}
