import { type FileSystem, nodeFileSystem } from '../files';
import { hashKeys } from '../hash';
import { readSnapshotArchive } from './snapshot-archive';

export interface SnapshotStatus {
  readonly revision: number;
  /** -1: never compacted. */
  readonly compactRevision: number;
  /** Number of keys that exist at the snapshot's revision. */
  readonly keys: number;
  /** Size of the file. */
  readonly bytes: number;
  /** The hash that members return for `HashKV` at this revision. */
  readonly hash: number;
  /**
   * Names of the cluster's members, or their peer URLs if they have no name. Empty: a single-member store that others
   * cannot join.
   */
  readonly members: readonly string[];
}

/**
 * Reads and verifies a saved snapshot.
 *
 * @param options.isBare the file has no digest at its end because it was copied from a member's directory
 * @throws StoreError `corrupt`, with the reason; errors of the file system are passed on
 */
export async function snapshotStatus(
  file: string,
  { files = nodeFileSystem, isBare }: { readonly files?: FileSystem; readonly isBare?: boolean } = {},
): Promise<SnapshotStatus> {
  const { machine, bytes } = await readSnapshotArchive(files, file, isBare);
  const { revision, compactRevision } = machine.keyspace;
  return {
    revision,
    compactRevision,
    keys: machine.keyspace.currentIn({ key: '\0', rangeEnd: '\0' }).length,
    bytes,
    hash: await hashKeys(machine.keyspace.cloneTree(), { revision, compactRevision }),
    members: machine.membership
      .list()
      .map(({ name, peerUrls }) => (name === '' ? peerUrls.join(',') : name))
      .filter((name) => name !== ''),
  };
}
