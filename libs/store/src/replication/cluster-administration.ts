import crypto from 'node:crypto';
import { type RaftStatus } from '#raft';
import { storeErrors } from '../errors';
import { clusterErrors } from '../membership/cluster-errors';
import { type Member, type MemberChange } from '../membership/membership';
import { type StateMachine } from '../state-machine';
import { decodeEntryData, encodeMemberChange, NO_REQUEST } from '../wal/entry-data';
import { encodeResponse, type LeaderRequests } from './leader-requests';
import { type Replicator } from './replicator';

/** Operations on the members of a cluster. Every promise rejects with `StoreError` and etcd's message. */
export interface ClusterAdministration {
  /**
   * Sorted by id. @param isLinearizable whether to confirm the list with the leader instead of returning this member's
   * applied state
   */
  memberList(isLinearizable: boolean): Promise<readonly Member[]>;
  /** @returns the new member, which must then be started with `state` `existing` */
  memberAdd(peerUrls: readonly string[], isLearner: boolean): Promise<Member>;
  memberRemove(id: bigint): Promise<void>;
  memberUpdate(id: bigint, peerUrls: readonly string[]): Promise<void>;
  /** Promotes a learner that has caught up to a voter. */
  memberPromote(id: bigint): Promise<void>;
  /** Resolves when `id` is the leader. Only the current leader accepts this request. */
  moveLeader(id: bigint): Promise<void>;
}

/** A learner may be promoted when it has this fraction of the leader's log; etcd's `readyPercent`. */
const READY_FRACTION = 0.9;
const MOVE_POLL_MS = 50;

export interface ClusterAdministrationOptions {
  readonly machine: StateMachine;
  readonly replicator: Replicator;
  readonly requests: LeaderRequests;
  readonly memberId: bigint;
  /** Whether this member can reach others. */
  readonly hasTransport: boolean;
}

/** The leader checks and proposes changes, one at a time, because only it knows the progress of the other members. */
export class ReplicatedClusterAdministration implements ClusterAdministration {
  private turn: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: ClusterAdministrationOptions) {}

  async memberList(isLinearizable: boolean): Promise<readonly Member[]> {
    const { replicator, machine } = this.options;
    if (replicator.failure !== undefined) throw replicator.failure;
    if (isLinearizable) await replicator.linearize();
    return machine.membership.list();
  }

  async memberAdd(peerUrls: readonly string[], isLearner: boolean): Promise<Member> {
    checkPeerUrls(peerUrls);
    // Random, because a member with the same addresses may be added again.
    const id = crypto.randomBytes(8).readBigUInt64LE() | 1n;
    const member = { id, name: '', peerUrls: [...peerUrls], clientUrls: [], isLearner };
    await this.change({ type: 'add', member });
    return member;
  }

  memberRemove(id: bigint): Promise<void> {
    return this.change({ type: 'remove', id });
  }

  async memberUpdate(id: bigint, peerUrls: readonly string[]): Promise<void> {
    checkPeerUrls(peerUrls);
    await this.change({ type: 'update', id, peerUrls });
  }

  memberPromote(id: bigint): Promise<void> {
    return this.change({ type: 'promote', id });
  }

  async moveLeader(id: bigint): Promise<void> {
    const { replicator, machine, memberId } = this.options;
    if (!replicator.isLeader) throw clusterErrors.notLeader();
    const member = machine.membership.members.get(id);
    if (member === undefined || member.isLearner) throw clusterErrors.badTransferee();
    if (id === memberId) return;
    replicator.transferLeadership(id);
    for (let left = replicator.requestTimeoutMs; left > 0; left -= MOVE_POLL_MS) {
      if (replicator.leader === id) return;
      if (replicator.failure !== undefined) throw replicator.failure;
      await replicator.leaderChange(MOVE_POLL_MS);
    }
    throw clusterErrors.leaderTransferTimeout();
  }

  /** Handles a request forwarded by another member that takes this one for the leader. */
  handle(body: Buffer): Promise<Buffer> {
    return encodeResponse(async () => {
      const { change } = decodeEntryData(body);
      if (change === undefined) throw storeErrors.invalid('the request is not a member change');
      await this.changeHere(change);
      return Buffer.alloc(0);
    });
  }

  /** Publishes this member's name and client URLs, like an etcd member on start. Idempotent. */
  publish(name: string, clientUrls: readonly string[]): Promise<void> {
    return this.options.replicator.changeMember({ type: 'publish', id: this.options.memberId, name, clientUrls });
  }

  /** Publishes this member's peer URLs. Idempotent. */
  announce(peerUrls: readonly string[]): Promise<void> {
    return this.options.replicator.changeMember({ type: 'update', id: this.options.memberId, peerUrls });
  }

  /** Resolves when this member has applied the change too, so that a following `memberList` shows it. */
  private async change(change: MemberChange): Promise<void> {
    const { requests, replicator, memberId } = this.options;
    const body = encodeMemberChange(NO_REQUEST, change);
    const request = { type: 'administration', body } as const;
    const here = (): Promise<boolean> => this.changeHere(change).then(() => true);
    // Do not retry an attempt whose outcome is unknown: the operator has to check.
    const isHere = await requests.ask(here, request, () => false, false);
    // A removed member no longer receives entries.
    if (isHere || (change.type === 'remove' && change.id === memberId)) return;
    // The change is committed, even if this member does not learn so in time.
    await replicator.linearize()?.catch(() => undefined);
  }

  private changeHere(change: MemberChange): Promise<void> {
    const result = this.turn.then(async () => {
      const { replicator, hasTransport } = this.options;
      if (!hasTransport) throw clusterErrors.alone();
      if (!replicator.isLeader) throw clusterErrors.notLeader();
      this.check(change);
      await replicator.changeMember(change);
    });
    this.turn = result.catch(() => undefined);
    return result;
  }

  /** etcd's `--strict-reconfig-check`: rejects changes that could cost the started members their quorum. */
  private check(change: MemberChange): void {
    const { machine, replicator } = this.options;
    const { membership } = machine;
    membership.check(change);
    const voters = membership.list().filter(({ isLearner }) => !isLearner);
    const started = voters.filter(({ name }) => name !== '').length;
    const status = replicator.status();
    if (change.type === 'add' && !change.member.isLearner) {
      // In a single-member cluster the first addition may precede the publication of its own name.
      if (voters.length > 1 && started < quorum(voters.length + 1)) throw clusterErrors.notEnoughStarted();
      if (!this.isHealthy(status, voters)) throw clusterErrors.unhealthy();
    }
    if (change.type === 'promote') {
      if (!isCaughtUp(status, change.id)) throw clusterErrors.learnerNotReady();
      if (started + 1 < quorum(voters.length + 1)) throw clusterErrors.notEnoughStarted();
    }
    if (change.type === 'remove') this.checkRemoval(status, voters, change.id);
  }

  private checkRemoval(status: RaftStatus, voters: readonly Member[], id: bigint): void {
    const removed = voters.find((member) => member.id === id);
    // Removing a learner or a member that never started is always safe.
    if (removed === undefined || removed.name === '') return;
    const rest = voters.filter((member) => member !== removed);
    if (rest.filter(({ name }) => name !== '').length < quorum(rest.length)) throw clusterErrors.notEnoughStarted();
    if (
      this.isActive(status, id) &&
      rest.filter((member) => this.isActive(status, member.id)).length < quorum(rest.length)
    ) {
      throw clusterErrors.unhealthy();
    }
  }

  private isHealthy(status: RaftStatus, voters: readonly Member[]): boolean {
    return voters.every(({ id }) => this.isActive(status, id));
  }

  private isActive({ progress }: RaftStatus, id: bigint): boolean {
    return id === this.options.memberId || progress.get(id)?.isActive === true;
  }
}

function quorum(count: number): number {
  return Math.floor(count / 2) + 1;
}

function isCaughtUp({ progress, lastIndex }: RaftStatus, id: bigint): boolean {
  return (progress.get(id)?.match ?? 0) > lastIndex * READY_FRACTION;
}

function checkPeerUrls(urls: readonly string[]): void {
  const isValidPeerUrl = (url: string): boolean => URL.canParse(url) && /^https?:\/\/[^/]+:\d+\/?$/.test(url);
  if (urls.length === 0 || !urls.every(isValidPeerUrl) || new Set(urls).size < urls.length)
    throw clusterErrors.badPeerUrls();
}
