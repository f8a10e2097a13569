import { type ConfChange, type ConfState } from '#raft';
import { clusterErrors } from './cluster-errors';

/** A member of the cluster, as replicated to all members. */
export interface Member {
  readonly id: bigint;
  /** Empty until the member has started for the first time. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** A change of the membership, as written to the log. */
export type MemberChange =
  | { readonly type: 'add'; readonly member: Member }
  | { readonly type: 'remove' | 'promote'; readonly id: bigint }
  | { readonly type: 'update'; readonly id: bigint; readonly peerUrls: readonly string[] }
  | { readonly type: 'publish'; readonly id: bigint; readonly name: string; readonly clientUrls: readonly string[] };

/** etcd's `--max-learners`. */
const MAX_LEARNERS = 1;

/** The members of the cluster: part of the replicated state, changed by log entries only. */
export class Membership {
  readonly members = new Map<bigint, Member>();
  /** Ids of removed members are never reused. */
  readonly removed = new Set<bigint>();
  /** The only member of a store whose log predates memberships, until an entry has added it. */
  founder: bigint | undefined;

  /** Raft's configuration. Members change one at a time, so there are no joint configurations. */
  get confState(): ConfState {
    const ids = (isLearner: boolean): bigint[] =>
      this.list()
        .filter((member) => member.isLearner === isLearner)
        .map(({ id }) => id);
    const voters = this.isEmpty && this.founder !== undefined ? [this.founder] : ids(false);
    return { voters, learners: ids(true), votersOutgoing: [], learnersNext: [], autoLeave: false };
  }

  get isEmpty(): boolean {
    return this.members.size === 0;
  }

  /** @throws StoreError if the change is invalid in the current membership */
  check(change: MemberChange): void {
    if (change.type === 'add') return this.checkAddition(change.member);
    const member = this.members.get(change.id);
    if (member === undefined) throw clusterErrors.memberNotFound();
    if (change.type === 'promote' && !member.isLearner) throw clusterErrors.notALearner();
    if (change.type === 'update') this.checkUrls(change.peerUrls, change.id);
    // The cluster must keep at least one voter.
    if (change.type === 'remove' && this.confState.voters.every((id) => id === change.id)) {
      throw clusterErrors.notEnoughStarted();
    }
  }

  /** @throws like `check` */
  apply(change: MemberChange): void {
    this.check(change);
    if (change.type === 'add') this.members.set(change.member.id, change.member);
    else if (change.type === 'remove') {
      this.members.delete(change.id);
      this.removed.add(change.id);
    } else if (change.type === 'promote') this.revise(change.id, { isLearner: false });
    else if (change.type === 'update') this.revise(change.id, { peerUrls: change.peerUrls });
    else if (change.type === 'publish') this.revise(change.id, { name: change.name, clientUrls: change.clientUrls });
  }

  /** Sorted by id. */
  list(): Member[] {
    return [...this.members.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  private revise(id: bigint, change: Partial<Member>): void {
    this.members.set(id, { ...this.members.get(id)!, ...change });
  }

  private checkAddition(added: Member): void {
    if (this.members.has(added.id) || this.removed.has(added.id)) throw clusterErrors.memberExists();
    this.checkUrls(added.peerUrls, added.id);
    const learners = this.list().filter(({ isLearner }) => isLearner).length;
    if (added.isLearner && learners >= MAX_LEARNERS) throw clusterErrors.tooManyLearners();
  }

  private checkUrls(urls: readonly string[], ownId: bigint): void {
    for (const { id, peerUrls } of this.members.values()) {
      if (id !== ownId && peerUrls.some((url) => urls.includes(url))) throw clusterErrors.peerUrlExists();
    }
  }
}

/** The change of Raft's configuration; undefined: none. */
export function stepOf(change: MemberChange): ConfChange['steps'][number] | undefined {
  switch (change.type) {
    case 'add':
      return { type: change.member.isLearner ? 'add-learner' : 'add-voter', id: change.member.id };
    case 'promote':
      return { type: 'add-voter', id: change.id };
    case 'remove':
      return { type: 'remove', id: change.id };
    case 'update':
    case 'publish':
      return undefined;
  }
}
