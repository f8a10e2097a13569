import crypto from 'node:crypto';
import path from 'node:path';
import { storeErrors } from '../errors';
import { type FileSystem, nodeFileSystem } from '../files';
import { type Identity } from '../file-header';
import { type Member } from '../membership/membership';
import { applyEntry } from './apply-entry';
import { readMember, type RecoveredMember } from './recover-member';
import { createMember, type NewMemberOptions, type RestoredMember } from './restore-snapshot';

/** What the directory of a member has. */
export interface MemberSummary extends Identity {
  /** The members and the revision after the last entry that is known to be committed. */
  readonly members: readonly Member[];
  readonly revision: number;
  readonly lastIndex: number;
  /** The term of the entry at `lastIndex`. */
  readonly lastTerm: number;
  /** The number of entries at the end of the log that are not known to be committed. */
  readonly undecidedEntries: number;
}

/**
 * Verifies the snapshot and the log of a member, and changes no file. If the member runs, a concurrent write may look like damage.
 * @throws StoreError `corrupt`
 */
export async function inspectMember(directory: string, files = nodeFileSystem): Promise<MemberSummary> {
  const { identity, machine, recovered } = await read(files, directory);
  return {
    clusterId: identity.clusterId,
    memberId: identity.memberId,
    members: machine.membership.list(),
    revision: machine.keyspace.revision,
    lastIndex: recovered.lastIndex,
    lastTerm: recovered.tail.at(-1)?.term ?? machine.appliedTerm,
    undecidedEntries: recovered.tail.length,
  };
}

/**
 * As `restoreSnapshot`, from the directory of a stopped member, which stays unchanged. The new cluster has a random ID.
 *
 * It applies the whole log. A leader acknowledges a write before its followers learn of the commit, so the entries after a member's
 * commit index may be acknowledged writes.
 */
export async function salvageMember(from: string, options: NewMemberOptions): Promise<RestoredMember> {
  const { machine, recovered } = await read(options.files ?? nodeFileSystem, from);
  for (const entry of recovered.tail) applyEntry(machine, entry);
  // These alarms name members that no longer exist. The new member raises its own if it exceeds the quota.
  for (const alarm of machine.alarms.list('nospace')) machine.alarms.disarm(alarm);
  return createMember(machine, crypto.randomBytes(32), options);
}

async function read(files: FileSystem, directory: string): Promise<RecoveredMember & { identity: Identity }> {
  const directories = { wal: path.join(directory, 'wal'), snapshot: path.join(directory, 'snapshot') };
  const { identity, ...member } = await readMember(files, directories, 0);
  if (identity === undefined) throw storeErrors.corrupt(directories.wal, 0, 'it has no log');
  return { ...member, identity };
}
