import { type ConfChange, decodeConfChange, encodeConfChange } from './conf-change';
import { nextConfiguration, isVoter } from './configuration';
import { type Core } from './core';
import { type Entry } from './entry';
import { type ProposalDrop } from './errors';
import { Leadership } from './leadership';
import { bytesOf } from './log';
import { type Message, type ProposedEntry } from './message';
import { agreedValue, voteResult } from './quorum';
import { handleAppendResponse, maybeCommit, replicate } from './replication';

const EMPTY: ProposedEntry = { type: 'normal', data: Buffer.alloc(0) };
const LEAVE_JOINT: ConfChange = { steps: [], transition: 'auto', context: Buffer.alloc(0) };

export function becomeLeader(core: Core): void {
  core.becomeLeader();
  const leadership = new Leadership(core.config, core.configuration, core.log.lastIndex());
  core.leadership = leadership;
  acknowledgeLocal(core, leadership);
  // The first entry commits the entries of earlier terms (section 5.4.2) and lets the leader learn the commit index (section
  // 8).
  appendEntries(core, leadership, [EMPTY]);
}

/** Counts this member's durable entries towards the majority, like a follower's acknowledgement. */
export function acknowledgeLocal(core: Core, leadership: Leadership): void {
  if (leadership.progress.get(core.id)?.acknowledged(core.log.stableIndex()) === true) maybeCommit(core, leadership);
}

export function stepLeader(core: Core, leadership: Leadership, message: Message): void {
  switch (message.type) {
    case 'propose':
      propose(core, leadership, message.entries);
      return;
    case 'read-index':
      addRead(core, leadership, message.from, message.context);
      return;
    case 'transfer-leader':
      transfer(core, leadership, message.transferee);
      return;
  }
  const progress = leadership.progress.get(message.from);
  if (progress === undefined) return;
  if (message.type === 'append-response') {
    progress.isActive = true;
    handleAppendResponse(core, leadership, progress, message);
    if (message.from === leadership.transferee) maybeSendTimeoutNow(core, leadership);
  } else if (message.type === 'heartbeat-response') {
    // Ignore responses to a round that has not started.
    if (message.context > BigInt(leadership.reads.round)) return;
    progress.isActive = true;
    progress.isPaused = false;
    // The response of the next append shows whether an earlier one was lost.
    if (progress.match < core.log.lastIndex() || progress.state === 'probe') progress.isAppendDue = true;
    leadership.isReplicationDue = true;
    progress.readRound = Math.max(progress.readRound, Number(message.context));
    confirmReads(core, leadership);
  }
}

export function tickLeader(core: Core, leadership: Leadership): void {
  core.electionElapsed++;
  leadership.heartbeatElapsed++;
  if (core.electionElapsed >= core.config.electionTicks) {
    core.electionElapsed = 0;
    leadership.transferee = 0n;
    if (!hasQuorum(core, leadership)) {
      core.becomeFollower(core.term);
      return;
    }
  }
  if (leadership.heartbeatElapsed >= core.config.heartbeatTicks) heartbeat(core, leadership);
  leaveJointIfDue(core, leadership);
}

/** Sends everything that was collected since the last `Ready`. */
export function flush(core: Core, leadership: Leadership): void {
  if (leadership.reads.isRoundDue) heartbeat(core, leadership);
  if (leadership.isReplicationDue) replicate(core, leadership);
}

export function isFlushDue(leadership: Leadership): boolean {
  return leadership.isReplicationDue || leadership.reads.isRoundDue;
}

/** @returns why the entries were not appended, if so */
export function propose(
  core: Core,
  leadership: Leadership,
  entries: readonly ProposedEntry[],
): ProposalDrop | undefined {
  if (leadership.transferee !== 0n) return 'transferring';
  const bytes = bytesOf(entries);
  const room = core.config.maxUncommittedBytes - leadership.uncommittedBytes;
  if (bytes > 0 && bytes > room && leadership.uncommittedBytes > 0) return 'too-much-uncommitted';
  appendEntries(core, leadership, entries);
  return undefined;
}

/**
 * Adapts to a new configuration. Its majority may already have more entries and reads than the old one, or this member
 * may no longer be a voter and must step down.
 */
export function adoptConfiguration(core: Core, leadership: Leadership): void {
  if (!isVoter(core.configuration, core.id)) {
    core.becomeFollower(core.term);
    return;
  }
  leadership.updateMembers(core.configuration, core.log.lastIndex());
  leadership.isReplicationDue = true;
  maybeCommit(core, leadership);
  confirmReads(core, leadership);
}

/** Called after entries were applied. Entries of this term are this leader's own proposals. */
export function handleApplied(core: Core, leadership: Leadership, entries: readonly Entry[]): void {
  for (const { term, data } of entries) if (term === core.term) leadership.uncommittedBytes -= data.length;
  leaveJointIfDue(core, leadership);
}

function appendEntries(core: Core, leadership: Leadership, proposed: readonly ProposedEntry[]): void {
  const { log } = core;
  let index = log.lastIndex();
  const entries = proposed.map((entry) => {
    index++;
    const { type, data } = entry.type === 'conf-change' ? checkConfChange(core, leadership, entry, index) : entry;
    return { term: core.term, index, type, data };
  });
  log.append(entries);
  leadership.uncommittedBytes += bytesOf(entries);
  leadership.isReplicationDue = true;
}

/** Replaces a change that is not allowed now by an empty entry. */
function checkConfChange(core: Core, leadership: Leadership, entry: ProposedEntry, index: number): ProposedEntry {
  if (core.log.applied < leadership.pendingConfIndex || !isValidConfChange(core, entry.data)) return EMPTY;
  leadership.pendingConfIndex = index;
  return entry;
}

function isValidConfChange(core: Core, data: Buffer): boolean {
  try {
    return nextConfiguration(core.configuration, decodeConfChange(data)) !== undefined;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}

/** Ends a joint configuration with `autoLeave` once it has been applied. */
function leaveJointIfDue(core: Core, leadership: Leadership): void {
  if (!core.configuration.autoLeave || core.log.applied < leadership.pendingConfIndex) return;
  if (leadership.transferee !== 0n) return;
  appendEntries(core, leadership, [{ type: 'conf-change', data: encodeConfChange(LEAVE_JOINT) }]);
}

function heartbeat(core: Core, leadership: Leadership): void {
  leadership.heartbeatElapsed = 0;
  const context = BigInt(leadership.reads.beginRound());
  for (const [to, { match }] of leadership.progress) {
    // Beyond `match`, the follower's log may have missing or conflicting entries.
    if (to !== core.id) core.send({ type: 'heartbeat', to, commit: Math.min(match, core.log.commit), context });
  }
  // A single voter needs no responses.
  confirmReads(core, leadership);
}

function hasQuorum(core: Core, leadership: Leadership): boolean {
  const responses = new Map<bigint, boolean>();
  for (const [id, progress] of leadership.progress) responses.set(id, progress.checkActivity() || id === core.id);
  return voteResult(core.configuration, responses) === 'won';
}

function addRead(core: Core, leadership: Leadership, from: bigint, context: bigint): void {
  const { log } = core;
  if (log.term(log.commit) === core.term) leadership.reads.add({ from, context }, log.commit);
  else leadership.reads.addEarly({ from, context });
}

function confirmReads(core: Core, leadership: Leadership): void {
  const { reads, progress } = leadership;
  const round = agreedValue(core.configuration, (id) =>
    id === core.id ? reads.round : (progress.get(id)?.readRound ?? 0),
  );
  for (const { from, context, index } of reads.confirm(round)) {
    if (from === core.id) core.readStates.push({ context, index });
    else core.send({ type: 'read-index-response', to: from, index, context });
  }
}

function transfer(core: Core, leadership: Leadership, transferee: bigint): void {
  if (transferee === leadership.transferee || !isVoter(core.configuration, transferee)) return;
  if (transferee === core.id) {
    leadership.transferee = 0n;
    return;
  }
  // Restart the timeout: the transferee has a full election timeout to take over.
  core.electionElapsed = 0;
  leadership.transferee = transferee;
  leadership.isReplicationDue = true;
  maybeSendTimeoutNow(core, leadership);
}

/** Tells the transferee to campaign once it has all entries; before that it could not win (dissertation, 3.10). */
function maybeSendTimeoutNow(core: Core, leadership: Leadership): void {
  const { transferee, progress } = leadership;
  if (progress.get(transferee)?.match === core.log.lastIndex()) core.send({ type: 'timeout-now', to: transferee });
}
