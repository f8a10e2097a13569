import { type RaftConfig } from '../config';
import { type Entry, type HardState, type SnapshotMetadata } from '../entry';
import { bytesOf } from '../log';
import { type Message } from '../message';
import { type Ready } from '../ready';
import { type RaftStatus } from '../status';
import {
  describe,
  hasConfChange,
  hasOnDisk,
  holds,
  isSame,
  isSameConfState,
  type Observed,
  type State,
  termAt,
} from './observed.fixture';

interface Committed extends State {
  readonly entry: Entry;
  /** The term in which it was committed at the latest. */
  readonly term: number;
}

export class SafetyViolation extends Error {}

/** Observes all members, and throws as soon as one of Raft's properties (figure 3) is violated. */
export class SafetyChecker {
  private readonly leaders = new Map<number, bigint>();
  private readonly committed = new Map<number, Committed>();
  private readonly entries = new Map<string, { readonly entry: Entry; readonly previousTerm: number }>();
  private readonly votes = new Map<string, bigint>();
  private readonly last = new Map<bigint, RaftStatus>();
  private readonly readFloors = new Map<bigint, number>();
  /**
   * For each member, its commit index when it first received an append since its start, by index and term of that
   * append.
   */
  private readonly commitAtAppend = new Map<bigint, Map<string, number>>();
  /** The committed log, with the first term whose leader counted a majority for each entry or a later one. */
  private readonly counted = new Map<number, { readonly entry: Entry; readonly term: number }>();
  /** Per member, the index up to which its committed entries were checked. */
  private readonly looked = new Map<bigint, number>();
  private maxTerm: number;
  private maxCounted: number;
  /** The last index applied by any state machine, and so the last that a client may have seen acknowledged. */
  acknowledged: number;
  readsServed = 0;

  constructor(
    private readonly members: ReadonlyMap<bigint, Observed>,
    private readonly settings: Pick<RaftConfig, 'maxBytesPerMessage' | 'maxBytesPerReady'>,
    beginning: SnapshotMetadata,
  ) {
    this.maxTerm = beginning.term;
    this.maxCounted = beginning.index;
    this.acknowledged = beginning.index;
    const entry: Entry = { index: beginning.index, term: beginning.term, type: 'normal', data: Buffer.alloc(0) };
    this.committed.set(beginning.index, { ...beginning, hash: 0, entry });
    this.counted.set(beginning.index, { entry, term: beginning.term });
  }

  /** Must be called after every action of a member. */
  observe(member: Observed, status: RaftStatus): void {
    const before = this.last.get(member.id);
    this.last.set(member.id, status);
    const { term, role, commit, lastIndex, applied } = status;
    if (commit > lastIndex || applied > commit)
      violated(`${member.id}: applied ${applied}, commit ${commit}, last ${lastIndex}`);
    if (before !== undefined && (term < before.term || commit < before.commit || applied < before.applied)) {
      violated(`${member.id}: term, commit or applied went back`);
    }
    if (term > this.maxTerm) {
      if (role !== 'candidate') violated(`${member.id}: term ${term} started without an election, as ${role}`);
      this.maxTerm = term;
    }
    const wasLeader = before?.role === 'leader' && before.term === term;
    if (role === 'leader' && wasLeader && commit > before.commit) this.checkCommit(member, status);
    if (commit > this.maxCounted) violated(`${member.id} has committed ${commit}, which no leader has committed`);
    if (role === 'pre-candidate' || role === 'candidate') this.checkCandidate(status);
    if (role !== 'leader') return;
    const { voters, votersOutgoing } = status.confState;
    if (!voters.includes(member.id) && !votersOutgoing.includes(member.id))
      violated(`${member.id} is the leader but not a voter`);
    this.checkLeader(status, wasLeader ? before : undefined);
    if (!wasLeader) this.checkElected(member, status);
    else if (lastIndex < before.lastIndex) violated(`leader ${member.id} has truncated its log`);
  }

  restarted(id: bigint): void {
    this.last.delete(id);
    this.commitAtAppend.delete(id);
  }

  /** Must be called before a member processes the message. */
  onReceive(message: Message): void {
    if (message.type !== 'append') return;
    const commitAtAppend = this.commitAtAppend.get(message.to) ?? new Map<string, number>();
    this.commitAtAppend.set(message.to, commitAtAppend);
    const key = `${message.index}/${message.term}`;
    if (!commitAtAppend.has(key)) commitAtAppend.set(key, this.last.get(message.to)?.commit ?? 0);
  }

  /** Must be called before the driver processes the `Ready`. */
  onReady(member: Observed, ready: Ready): void {
    const { storage } = member;
    const [first] = ready.entries;
    if (first !== undefined && this.last.get(member.id)?.role === 'leader' && first.index <= storage.lastIndex()) {
      violated(`leader ${member.id} overwrites ${first.index}`);
    }
    const status = this.last.get(member.id);
    for (const { type, term, index } of ready.entries) {
      if (type !== 'conf-change' || status?.role !== 'leader' || term !== status.term) continue;
      const isEarlier = (entry: Entry): boolean => entry.type === 'conf-change' && entry.index < index;
      if (hasConfChange(storage, status.applied + 1, index - 1) || ready.entries.some(isEarlier)) {
        violated(`leader ${member.id} changes the membership at ${index} while a change is pending`);
      }
    }
    const { hardState } = ready;
    if (hardState !== undefined && hardState.term < storage.hardState.term)
      violated(`${member.id}: a durable term went back`);
    const mustBeDurable =
      ready.entries.length > 0 ||
      ready.snapshot !== undefined ||
      (hardState !== undefined &&
        (hardState.term !== storage.hardState.term || hardState.vote !== storage.hardState.vote));
    this.checkSize(member, ready.committedEntries, this.settings.maxBytesPerReady);
    if (mustBeDurable && !ready.mustSync) violated(`${member.id}: mustSync is false although state must be durable`);
  }

  written(member: Observed, ready: Ready): void {
    const { storage } = member;
    for (const entry of ready.entries) this.checkLogMatching(entry, storage.term(entry.index - 1));
    const { term, vote, commit }: HardState = storage.hardState;
    if (vote !== 0n) this.recordVote(member.id, term, vote);
    if (commit > storage.lastIndex())
      violated(`${member.id}: commit ${commit} is durable, entries end at ${storage.lastIndex()}`);
    this.checkCommitted(member, commit);
  }

  /** Checks that the state a message depends on is durable when it is sent. */
  onSend(member: Observed, message: Message): void {
    if (message.to === member.id || !this.members.has(message.to)) violated(`${member.id}: sends to ${message.to}`);
    if (message.type === 'append') this.checkSize(member, message.entries, this.settings.maxBytesPerMessage);
    const { hardState } = member.storage;
    const isOfDiskTerm = hardState.term === message.term;
    if (message.term > hardState.term && (message.type === 'vote' || message.type === 'append')) {
      violated(`${member.id}: uses term ${message.term} before it is durable`);
    }
    if (message.type === 'vote-response' && !message.reject) {
      if (message.term > hardState.term || (isOfDiskTerm && hardState.vote !== message.to)) {
        violated(`${member.id}: promised a vote that is not durable`);
      }
      this.recordVote(member.id, message.term, message.to);
    }
    if (message.type === 'append-response' && message.reject) {
      // Every leader has all committed entries, so an append cannot conflict with them.
      const commit = this.commitAtAppend.get(member.id)?.get(`${message.index}/${message.term}`);
      if (commit === undefined) violated(`${member.id}: rejects an append that it has not received`);
      if (message.index <= commit)
        violated(`${member.id}: rejects an append at ${message.index}, which it knows to be committed`);
    }
    if (
      message.type === 'append-response' &&
      !message.reject &&
      isOfDiskTerm &&
      message.index > member.storage.lastIndex()
    ) {
      violated(`${member.id}: acknowledged ${message.index} before it was durable`);
    }
  }

  applied(member: Observed, entry: Entry, state: State): void {
    const { storage } = member;
    if (entry.index >= storage.firstIndex() && storage.term(entry.index) !== entry.term) {
      violated(`${member.id}: applied ${entry.index} before it was durable`);
    }
    const known = this.committed.get(entry.index);
    if (known === undefined) {
      this.committed.set(entry.index, { ...state, entry, term: this.last.get(member.id)?.term ?? Infinity });
      this.acknowledged = Math.max(this.acknowledged, entry.index);
      return;
    }
    if (!isSame(known.entry, entry))
      violated(`${member.id}: applied ${describe(entry)}, others ${describe(known.entry)}`);
    if (known.hash !== state.hash) violated(`${member.id}: state differs at ${entry.index}`);
    if (!isSameConfState(known.confState, state.confState))
      violated(`${member.id}: configuration differs at ${entry.index}`);
  }

  /** @returns the state machine's state in the snapshot */
  installed(member: Observed, snapshot: SnapshotMetadata, applied: number): State {
    const known = this.committed.get(snapshot.index);
    if (snapshot.index <= applied)
      violated(`${member.id}: went back from ${applied} to a snapshot of ${snapshot.index}`);
    if (known?.entry.term !== snapshot.term || !isSameConfState(known.confState, snapshot.confState)) {
      return violated(`${member.id}: the snapshot at ${snapshot.index} matches no committed state`);
    }
    return known;
  }

  readRequested(context: bigint): void {
    this.readFloors.set(context, this.acknowledged);
  }

  readServed(member: Observed, context: bigint, index: number): void {
    const floor = this.readFloors.get(context);
    if (floor === undefined) violated(`${member.id}: serves a read that was not requested`);
    if (index < floor) violated(`${member.id}: reads at ${index}, but ${floor} was acknowledged before`);
    this.readsServed++;
  }

  /** Checks that a leader knows that it leads, tracks exactly the members, and never forgets their progress. */
  private checkLeader({ id, leader, confState, progress }: RaftStatus, before: RaftStatus | undefined): void {
    if (leader !== id) violated(`${id} is the leader but reports ${leader}`);
    for (const [member, { match }] of progress) {
      // A member that was removed and added again starts at 0.
      const known = match === 0 ? 0 : (before?.progress.get(member)?.match ?? 0);
      if (match < known) violated(`${id}: match of ${member} went back from ${known} to ${match}`);
    }
    const members = new Set([...confState.voters, ...confState.votersOutgoing, ...confState.learners]);
    if (progress.size !== members.size || [...progress.keys()].some((member) => !members.has(member))) {
      violated(`${id} tracks ${[...progress.keys()].join()} instead of ${[...members].join()}`);
    }
  }

  /** Checks the size limit, which a single entry may exceed. */
  private checkSize(member: Observed, entries: readonly Entry[], maxBytes: number): void {
    if (entries.length > 1 && bytesOf(entries) > maxBytes)
      violated(`${member.id}: ${bytesOf(entries)} bytes at a time`);
  }

  private checkElected(member: Observed, status: RaftStatus): void {
    const { term, confState } = status;
    this.checkCandidate(status);
    for (const half of [confState.voters, confState.votersOutgoing]) {
      const votes = half.filter((id) => this.votes.get(`${id}/${term}`) === member.id);
      if (half.length > 0 && votes.length * 2 <= half.length) violated(`${member.id} leads with ${votes.length} votes`);
    }
    const other = this.leaders.get(term) ?? member.id;
    if (other !== member.id) violated(`${other} and ${member.id} both lead term ${term}`);
    this.leaders.set(term, member.id);
    for (const [index, { entry, term: at }] of this.committed) {
      if (at < term && !holds(member, index, entry.term))
        violated(`leader ${member.id} of ${term} lacks committed ${index}`);
    }
    for (const [index, { entry, term: at }] of this.counted) {
      if (at < term && !holds(member, index, entry.term))
        violated(`leader ${member.id} of ${term} lacks counted ${index}`);
    }
  }

  /** Checks that the entries a member has on disk as committed are those that a leader has committed. */
  private checkCommitted(member: Observed, to: number): void {
    const from = this.looked.get(member.id) ?? 0;
    this.looked.set(member.id, to);
    for (let index = from + 1; index <= to; index++) {
      const term = this.counted.get(index)?.entry.term;
      if (term !== undefined && !holds(member, index, term))
        violated(`${member.id} has committed a different entry at ${index}`);
    }
  }

  /**
   * Checks that a candidate uses the latest configuration that it knows to be committed. Its disk does not show which
   * one that is: a committed change may not be written yet, and an overwritten one may still be there.
   */
  private checkCandidate({ id, applied, commit }: RaftStatus): void {
    for (let index = applied + 1; index <= commit; index++) {
      if (this.counted.get(index)?.entry.type === 'conf-change') violated(`${id} campaigns with an old configuration`);
    }
  }

  /** Checks a commit by a leader: a majority of each half must have the entry on disk. */
  private checkCommit(member: Observed, { term, commit, confState }: RaftStatus): void {
    const entryTerm = termAt(member, commit);
    if (entryTerm === undefined) violated(`leader ${member.id} has committed ${commit}, which it does not have`);
    if (entryTerm !== term)
      violated(`leader ${member.id} of ${term} has committed an entry of ${entryTerm} by counting (figure 8)`);
    for (const half of [confState.voters, confState.votersOutgoing]) {
      const replicas = half.filter((id) => {
        const voter = this.members.get(id);
        return voter !== undefined && hasOnDisk(voter, commit, entryTerm);
      });
      if (half.length > 0 && replicas.length * 2 <= half.length) {
        violated(`leader ${member.id} has committed ${commit} with ${replicas.length} of ${half.length}`);
      }
    }
    this.recordCommit(commit, entryTerm, term);
  }

  /** Marks an entry and all before it as committed in `term` at the latest. */
  private recordCommit(upTo: number, upToTerm: number, term: number): void {
    this.maxCounted = Math.max(this.maxCounted, upTo);
    for (let [index, entryTerm] = [upTo, upToTerm]; ; index--) {
      const counted = this.counted.get(index);
      if (counted !== undefined && counted.entry.term !== entryTerm) violated(`two entries are committed at ${index}`);
      if (counted !== undefined && counted.term <= term) return;
      const known = this.entries.get(`${index}/${entryTerm}`);
      if (known === undefined) return violated(`${index} of ${entryTerm} is committed but was never written`);
      this.counted.set(index, { entry: known.entry, term });
      entryTerm = known.previousTerm;
    }
  }

  /** Log matching: entries with the same index and term are identical, and so are those before them. */
  private checkLogMatching(entry: Entry, previousTerm: number | undefined): void {
    if (previousTerm === undefined) violated(`a gap before ${entry.index}`);
    const key = `${entry.index}/${entry.term}`;
    const known = this.entries.get(key);
    if (known === undefined) this.entries.set(key, { entry, previousTerm });
    else if (!isSame(known.entry, entry) || known.previousTerm !== previousTerm) violated(`two entries are ${key}`);
  }

  private recordVote(voter: bigint, term: number, candidate: bigint): void {
    const key = `${voter}/${term}`;
    const other = this.votes.get(key) ?? candidate;
    if (other !== candidate) violated(`${voter} has voted for ${other} and ${candidate} in term ${term}`);
    this.votes.set(key, candidate);
  }
}

function violated(message: string): never {
  throw new SafetyViolation(message);
}
