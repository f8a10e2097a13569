import crypto from 'node:crypto';
import path from 'node:path';
import { storeErrors } from '../errors';
import { type FileSystem, nodeFileSystem } from '../files';
import { type Identity } from '../file-header';
import { type Member, Membership } from '../membership/membership';
import { type Keyspace } from '../mvcc/keyspace';
import { readSnapshotArchive } from '../snapshot/snapshot-archive';
import { captureState } from '../snapshot/snapshot-sections';
import { writeSnapshot } from '../snapshot/write-snapshot';
import { type StateMachine } from '../state-machine';
import { Wal } from '../wal/wal';
import { type ClusterOptions, foundingIdentity, foundingMembers } from './bootstrap';
import { randomId } from './open-member';

/**
 * Amount by which a restore advances the revision, as etcd recommends: more than a store writes between a snapshot and
 * its restore (a thousand writes per second for eleven days), and negligible compared with the limit of 2^53.
 */
export const DEFAULT_REVISION_BUMP = 1_000_000_000;

export interface RestoreOptions {
  readonly file: string;
  /** Created by the restore. Rejected if it contains a store already. */
  readonly directory: string;
  /**
   * The founding members of the new cluster; each must restore the same snapshot. Absent: a single-member store, which
   * others can join later.
   */
  readonly cluster?: Pick<ClusterOptions, 'peerUrls' | 'initialCluster' | 'token'>;
  /** Default `DEFAULT_REVISION_BUMP`. With 0, clients that saw writes after the snapshot see revisions go back. */
  readonly revisionBump?: number;
  /** Raises the bump, if necessary, so that the new cluster begins at this revision or a later one. */
  readonly minRevision?: number;
  /** The file has no digest at its end. */
  readonly isBare?: boolean;
  readonly files?: FileSystem;
}

export interface RestoredMember extends Identity {
  readonly revision: number;
  readonly members: readonly Member[];
}

const SEGMENT_BYTES = 64 * 1024;

/**
 * Creates the directory of a member of a new cluster whose state is the state of a snapshot. Members restored from different
 * snapshots, or with different revision bumps, have different cluster ids and reject each other.
 *
 * The revision is advanced and history is compacted. So a watch from a revision of the old cluster ends with
 * `compacted` and its client lists again, instead of missing writes that reuse old revisions.
 *
 * @throws StoreError `corrupt` for a damaged snapshot, `invalid-argument` for invalid options
 */
export async function restoreSnapshot(options: RestoreOptions): Promise<RestoredMember> {
  const { machine, digest } = await readSnapshotArchive(options.files ?? nodeFileSystem, options.file, options.isBare);
  return createMember(machine, digest, options);
}

export type NewMemberOptions = Omit<RestoreOptions, 'file' | 'isBare'>;

/** Writes `machine` as the state of a member of a new cluster. @param digest goes into the cluster's ID */
export async function createMember(
  machine: StateMachine,
  digest: Buffer,
  options: NewMemberOptions,
): Promise<RestoredMember> {
  const {
    directory,
    cluster,
    revisionBump: leastBump = DEFAULT_REVISION_BUMP,
    minRevision = 0,
    files = nodeFileSystem,
  } = options;
  if (!Number.isSafeInteger(leastBump) || leastBump < 0) {
    throw storeErrors.invalid('the revision bump must be a non-negative integer');
  }
  const revisionBump = Math.max(leastBump, minRevision - machine.keyspace.revision);
  const { identity, members } = newCluster(cluster, digest, revisionBump);
  machine.membership = new Membership();
  for (const member of members) machine.membership.apply({ type: 'add', member });
  bump(machine.keyspace, revisionBump);

  const directories = { wal: path.join(directory, 'wal'), snapshot: path.join(directory, 'snapshot') };
  for (const each of [directory, directories.wal, directories.snapshot]) await files.makeDirectory(each);
  for (const each of [directories.wal, directories.snapshot]) {
    if ((await files.list(each)).length > 0) throw storeErrors.invalid(`${directory} has a store already`);
  }
  const { appliedIndex: index, appliedTerm: term } = machine;
  await writeSnapshot(files, directories.snapshot, identity, captureState(machine));
  // Write the log last: a snapshot without a log is treated as a member that has lost its log.
  const hardState = { term, vote: 0n, commit: index };
  const empty = { segments: [], last: undefined, identity: undefined, mark: undefined, tail: [] };
  const wal = await Wal.open(
    { files, directory: directories.wal, identity, segmentBytes: SEGMENT_BYTES },
    { ...empty, hardState, lastIndex: index },
  );
  try {
    await wal.save({ snapshot: { index, term }, entries: [], hardState });
  } finally {
    await wal.close(index);
  }
  for (const each of [directory, path.dirname(directory)]) await files.syncDirectory(each);
  return { ...identity, revision: machine.keyspace.revision, members };
}

function newCluster(
  cluster: RestoreOptions['cluster'],
  digest: Buffer,
  revisionBump: number,
): { identity: Identity; members: Member[] } {
  if (cluster === undefined) {
    const memberId = randomId();
    const member = { id: memberId, name: '', peerUrls: [], clientUrls: [], isLearner: false };
    return { identity: { clusterId: randomId(), memberId }, members: [member] };
  }
  const members = foundingMembers(cluster);
  const { clusterId, memberId } = foundingIdentity(cluster, members);
  const hash = crypto.createHash('sha256').update(`${clusterId} ${revisionBump} `).update(digest).digest();
  return { identity: { clusterId: hash.readBigUInt64BE() | 1n, memberId }, members };
}

function bump(keyspace: Keyspace, by: number): void {
  if (by === 0) return;
  if (!Number.isSafeInteger(keyspace.revision + by)) throw storeErrors.invalid('the revision bump is too large');
  keyspace.revision += by;
  keyspace.compact(keyspace.revision);
  while (!keyspace.releaseSlice());
}
