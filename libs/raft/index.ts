/**
 * The Raft consensus algorithm (Ongaro and Ousterhout, 2014; Ongaro's dissertation) as a deterministic state machine:
 * messages and ticks go in, a `Ready` comes out. It does no I/O, has no clock and takes its randomness from the caller,
 * so every run can be reproduced.
 *
 * A driver owns the disk, the network and the clock:
 *
 *     while (node.hasReady()) {
 *       const ready = node.ready();
 *       network.send(ready.messages); // need not wait for the disk
 *       await disk.write(ready.snapshot, ready.entries, ready.hardState, { sync: ready.mustSync });
 *       network.send(ready.messagesAfterPersist); // depend on what is now durable
 *       if (ready.snapshot) await stateMachine.install(ready.snapshot);
 *       for (const entry of ready.committedEntries) stateMachine.apply(entry); // a conf-change: also node.applyConfChange(…)
 *       for (const read of ready.readStates) reads.resolve(read);
 *       node.advance();
 *     }
 *
 * All other methods, such as `step`, `tick` and `propose`, may be called while the disk is written; only the next
 * `ready` must wait for `advance`. If a write fails the member must stop, because the contents of the disk are then
 * unknown.
 *
 * A cluster is bootstrapped as if from a snapshot: each founding member starts with the same `confState` at index 1,
 * term 1, an empty log after it (`firstIndex()` 2) and a hard state of term 1, commit 1. A member that joins later
 * starts empty and receives a snapshot, because log entries alone do not contain the founding members. On a restart
 * `initialState().confState` is the one at `applied`.
 */
export { type ConfChange, decodeConfChange, encodeConfChange } from './src/conf-change';
export { type RaftConfig } from './src/config';
export { type ConfState, type Entry, type HardState, type SnapshotMetadata } from './src/entry';
export { ProposalDroppedError } from './src/errors';
export { type Message, type ProposedEntry } from './src/message';
export { RaftNode } from './src/node';
export { type ReadState, type Ready, type SoftState } from './src/ready';
export { type RaftStatus } from './src/status';
export { type RaftStorage } from './src/storage';
