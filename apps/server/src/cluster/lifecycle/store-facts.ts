import { type ServerAddress } from '#cluster';
import { type Refusal, refuse } from '#plans';
import { type Lineage } from '#servers-api/operations';
import { type PoolRecords } from '#volumes/replicated';

/** The end of a member's Raft log. */
export interface LogPosition {
  readonly clusterId: bigint;
  readonly lastIndex: number;
  /** The term of the last entry. Absent if the server does not report it; `lastIndex` is then only its commit index. */
  readonly lastTerm?: number;
  /** False if a recovery cannot start from this log, because its member is removed or still joining. */
  readonly isVoter?: boolean;
}

/** What the files of this server's store member say. */
export interface OwnStore extends LogPosition {
  readonly memberId: bigint;
  readonly members: readonly { readonly id: bigint; readonly name: string; readonly isLearner: boolean }[];
  readonly revision: number;
  /** The number of entries at the end of the log that are not known to be committed. */
  readonly undecidedEntries: number;
}

/** What another server says about itself. */
export interface Peer extends ServerAddress {
  /** Absent if its supervisor does not respond, or belongs to another cluster. */
  readonly lineage?: Pick<Lineage, 'recoveries' | 'needsRepair'>;
  /** Absent if neither its store member nor its supervisor reports it. */
  readonly store?: LogPosition;
  /** The on-disk state of the peer's replicated volumes. Only `recover` requests it; undefined also if that request fails. */
  readonly records?: Readonly<PoolRecords>;
  /** Its store member has a leader, and so a majority. */
  readonly isServing: boolean;
  /** For messages. */
  readonly state: string;
}

/** A member of the store. One that has never started has an empty name. */
export interface MemberFacts extends ServerAddress {
  readonly id: bigint;
  readonly isLearner: boolean;
  /** It responds, and has a leader. */
  readonly isUp: boolean;
}

export function describePeers(peers: readonly Peer[]): string {
  return peers.map(({ name, state }) => `\n  ${name}: ${state}`).join('');
}

/** A refusal that also lists the state of the other servers. */
export function refuseWithPeers<Reason extends string>(
  reason: Reason,
  message: string,
  peers: readonly Peer[] = [],
): Refusal<Reason> {
  return refuse(reason, `${message}.${describePeers(peers)}\nNothing was changed.`);
}

/** Undefined if the store keeps its quorum without this member. */
export function checkQuorumWithout(
  member: MemberFacts,
  members: readonly MemberFacts[],
): Refusal<'no-quorum'> | undefined {
  const rest = members.filter(({ id, isLearner }) => id !== member.id && !isLearner);
  const down = rest.filter(({ isUp }) => !isUp).map(({ name }) => name);
  if (2 * down.length < rest.length) return undefined;
  return refuse(
    'no-quorum',
    `the store would have no quorum without ${member.name}: ${down.join(', ')} of the remaining ${rest.length} ` +
      'servers cannot vote. Start them again. If most servers are lost for good, run nestor server recover',
  );
}
