import { campaign } from './candidate';
import { type ConfChange, encodeConfChange } from './conf-change';
import { checkConfig, type RaftConfig } from './config';
import { nextConfiguration, configurationOf, confStateOf, isMember } from './configuration';
import { Core } from './core';
import { type ConfState } from './entry';
import { ProposalDroppedError } from './errors';
import { acknowledgeLocal, flush, adoptConfiguration, handleApplied, isFlushDue, propose } from './leader';
import { type Message, type ProposedEntry } from './message';
import { ReadyBuilder } from './ready-builder';
import { type Ready } from './ready';
import { type ProgressStatus, type RaftStatus } from './status';
import { step, tick } from './step';

/** One Raft member. Not reentrant, and owned by a single driver; see the library's `index.ts` for the driver's loop. */
export class RaftNode {
  private readonly core: Core;
  private readonly readyBuilder: ReadyBuilder;

  /** @throws RangeError if the configuration is invalid, Error if the stored state is inconsistent */
  constructor(config: RaftConfig) {
    checkConfig(config);
    this.core = new Core(config);
    this.readyBuilder = new ReadyBuilder(this.core);
  }

  tick(): void {
    tick(this.core);
  }

  /** Handles a message from a peer. Invalid messages are ignored and never throw. */
  step(message: Message): void {
    step(this.core, message);
  }

  /**
   * Appends an entry on the leader. A follower forwards it, and it may be lost without an error, so callers that wait
   * for it to be applied need a deadline. @throws ProposalDroppedError
   */
  propose(data: Buffer): void {
    this.proposeEntry({ type: 'normal', data });
  }

  /**
   * Like `propose`. If another change is pending or this one is not allowed, an empty entry is appended instead.
   * @throws ProposalDroppedError
   */
  proposeConfChange(change: ConfChange): void {
    this.proposeEntry({ type: 'conf-change', data: encodeConfChange(change) });
  }

  /**
   * Must be called when a committed conf-change entry is applied, before `advance()`. Returns the resulting
   * configuration, which is unchanged if the change was not allowed.
   */
  applyConfChange(change: ConfChange): ConfState {
    const { core } = this;
    core.configuration = nextConfiguration(core.configuration, change) ?? core.configuration;
    if (core.leadership !== undefined) adoptConfiguration(core, core.leadership);
    return confStateOf(core.configuration);
  }

  /**
   * Starts a linearizable read (ReadIndex, dissertation 6.4); a follower asks its leader. The response is in
   * `Ready.readStates`. It may arrive more than once, or never (no leader, a lost message, too many waiting reads):
   * then retry. `context` must differ from all that this member has ever used, also before a restart. Otherwise a late
   * response could be taken for the response to a new read.
   */
  readIndex(context: bigint): void {
    const { id } = this.core;
    step(this.core, { type: 'read-index', from: id, to: id, term: 0, context });
  }

  /**
   * Asks the leader to transfer leadership to the voter `to`. The result is visible in `Ready.softState`; a transfer is
   * aborted after an election timeout. A new transfer replaces the current one. A transfer to the leader itself cancels
   * the current one, unless the transferee is already campaigning.
   */
  transferLeadership(to: bigint): void {
    const { id, term } = this.core;
    step(this.core, { type: 'transfer-leader', from: id, to: id, term, transferee: to });
  }

  /**
   * Starts an election now, beginning with a pre-vote. Does nothing if this member must not campaign, for example
   * because it has not applied a committed membership change.
   */
  campaign(): void {
    campaign(this.core, 'pre-election');
  }

  /** Reports that a message to `id` could not be sent, so that appends in flight may be lost. */
  reportUnreachable(id: bigint): void {
    const progress = this.core.leadership?.progress.get(id);
    if (progress?.state === 'replicate') progress.becomeProbe();
  }

  /** Reports the result of a `snapshot` message. The follower receives nothing else before. */
  reportSnapshot(id: bigint, status: 'finished' | 'failed'): void {
    const progress = this.core.leadership?.progress.get(id);
    if (progress?.state !== 'snapshot') return;
    if (status === 'failed') progress.pendingSnapshot = 0;
    progress.becomeProbe();
    // Wait for the follower's next response: it acknowledges the snapshot or a heartbeat.
    progress.isPaused = true;
  }

  hasReady(): boolean {
    const { leadership } = this.core;
    if (this.readyBuilder.isOpen) return false;
    return (leadership !== undefined && isFlushDue(leadership)) || this.readyBuilder.hasReady();
  }

  /**
   * Returns the work for the driver. The next `Ready` is available after `advance()`. @throws Error if the last one was
   * not advanced
   */
  ready(): Ready {
    const { core } = this;
    if (core.leadership !== undefined) flush(core, core.leadership);
    return this.readyBuilder.ready();
  }

  /**
   * Confirms that all work of the last `Ready` is done. @throws Error if there is none, or if the storage lacks its
   * entries
   */
  advance(): void {
    const { core } = this;
    const { ready, own } = this.readyBuilder.advance();
    if (ready.snapshot !== undefined) core.configuration = configurationOf(ready.snapshot.confState);
    for (const message of own) step(core, message);
    if (core.leadership === undefined) return;
    acknowledgeLocal(core, core.leadership);
    handleApplied(core, core.leadership, ready.committedEntries);
  }

  status(): RaftStatus {
    const { id, term, vote, log, leader, role, configuration, leadership } = this.core;
    const followers = new Map<bigint, ProgressStatus>();
    for (const [member, progress] of leadership?.progress ?? []) {
      const { match, next, state, pendingSnapshot } = progress;
      const isActive = progress.isActive || progress.wasActive;
      const isLearner = configuration.learners.has(member);
      followers.set(member, { match, next, state, isActive, isLearner, pendingSnapshot });
    }
    return {
      id,
      term,
      vote,
      commit: log.commit,
      applied: log.applied,
      lastIndex: log.lastIndex(),
      leader,
      role,
      confState: confStateOf(configuration),
      transferee: leadership?.transferee ?? 0n,
      progress: followers,
    };
  }

  private proposeEntry(entry: ProposedEntry): void {
    const { core } = this;
    if (!isMember(core.configuration, core.id)) throw new ProposalDroppedError('not-a-member');
    if (core.leadership !== undefined) {
      const reason = propose(core, core.leadership, [entry]);
      if (reason !== undefined) throw new ProposalDroppedError(reason);
    } else {
      if (core.leader === 0n) throw new ProposalDroppedError('no-leader');
      core.send({ type: 'propose', to: core.leader, term: 0, entries: [entry] });
    }
  }
}
