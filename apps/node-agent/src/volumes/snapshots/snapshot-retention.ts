// Which snapshots of local volumes go, and in which order. It does no I/O.
import { isKeptSnapshot, localSnapshots } from '#volumes';
import { type StoredSnapshot } from './snapshot-files';

/** Damage may be noticed only after several more deploys. */
const RECENT_MS = 24 * 3_600_000;
/** The Node's annotation has about 70 bytes for each. */
const MAX_ON_NODE = 500;

/**
 * The snapshots of one volume that its latest snapshot replaces.
 * @param snapshots the oldest first
 * @param isRetry the oldest stay then, because one of them has the data from before the first failure
 */
export function selectReplaced(snapshots: readonly StoredSnapshot[], isRetry: boolean): StoredSnapshot[] {
  const ofReleases = snapshots.filter((one) => !isKeptSnapshot(one));
  const { usual, most } = localSnapshots.count;
  return isRetry ? ofReleases.slice(most - 1, -1) : ofReleases.slice(0, -usual);
}

/**
 * The snapshots of a node in the order in which they go when its disk is short of space.
 * - `outdated` are older than a day, and their volume has a later one.
 * - `others` end with the states that rollbacks have replaced, because those have writes that exist nowhere else.
 * @param snapshots the oldest first
 */
export function orderForRemoval(
  snapshots: readonly StoredSnapshot[],
  now: number,
): { outdated: StoredSnapshot[]; others: StoredSnapshot[] } {
  const ofReleases = snapshots.filter((one) => !isKeptSnapshot(one));
  const latest = new Map(ofReleases.map((one) => [one.volume, one]));
  const outdated = ofReleases.filter((one) => latest.get(one.volume) !== one && now - Date.parse(one.time) > RECENT_MS);
  const others = [...ofReleases.filter((one) => !outdated.includes(one)), ...snapshots.filter(isKeptSnapshot)];
  return { outdated, others };
}

/** The snapshots for which the node's report has no room. */
export function selectSurplus(snapshots: readonly StoredSnapshot[], now: number): StoredSnapshot[] {
  const { outdated, others } = orderForRemoval(snapshots, now);
  return [...outdated, ...others].slice(0, -MAX_ON_NODE);
}
