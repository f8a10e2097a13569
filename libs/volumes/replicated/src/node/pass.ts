import { type VolumeSpec } from '../objects';
import { parseSnapshot } from '../snapshot-names';
import { type Inventory, LIVE, type PoolRecords } from './records';

/** What one pass works on. `records` is a copy, which counts once it is saved. */
export interface Pass {
  readonly records: PoolRecords;
  readonly inventory: Inventory;
  readonly mounted: ReadonlySet<string>;
  readonly startedAt: number;
}

/** On a former primary: whether any volume of the pod has writes after this one's last snapshot. Then all are kept, from one moment. */
export function hasGroupChanged(name: string, { group }: VolumeSpec, pass: Pass): boolean {
  const { current, primary } = pass.records[name]!;
  const isLater = (snapshot: string): boolean => parseSnapshot(snapshot).time > parseSnapshot(current!).time;
  const hasWrites = (member: string): boolean => {
    const record = pass.records[member];
    return record?.hasLive && record.primary === primary
      ? hasChanged(member, pass)
      : record?.kept.some(isLater) === true;
  };
  return hasChanged(name, pass) || group.some(hasWrites);
}

/** Whether the writable subvolume has changed since its last snapshot. */
export function hasChanged(name: string, { inventory, records }: Pass): boolean {
  const [live, last] = [LIVE, records[name]!.current ?? ''].map((one) => inventory.get(name)?.get(one));
  return live === undefined || last === undefined || live.changedIn > last.createdIn;
}
