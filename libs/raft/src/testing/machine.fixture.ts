import { decodeConfChange } from '../conf-change';
import { type RaftConfig } from '../config';
import { type Entry, type HardState, type SnapshotMetadata } from '../entry';
import { type Message } from '../message';
import { type RaftNode } from '../node';
import { type Ready } from '../ready';
import { type SafetyChecker } from './safety-checker.fixture';
import { type MemoryStorage } from './memory-storage.fixture';
import { type Observed, type State } from './observed.fixture';

export interface Environment {
  readonly checker: SafetyChecker;
  readonly send: (message: Message) => void;
  readonly createNode: (id: bigint, storage: MemoryStorage, applied: number) => RaftNode;
}

/** A member with a disk, a state machine and a driver that can crash between any two steps. */
export class Machine implements Observed {
  node: RaftNode | undefined;
  /** Increases with each start, to recognize messages sent before a restart. */
  incarnation = 0;
  unwritten: readonly Entry[] = [];
  /** The durable hard state. The storage may have a later commit index. */
  private synced: HardState;
  private open: { readonly ready: Ready; stage: 'write' | 'promise' | 'apply' } | undefined;

  /**
   * @param isDurable whether the state machine's state survives a crash. Otherwise it restarts from the last snapshot.
   */
  constructor(
    readonly id: bigint,
    readonly storage: MemoryStorage,
    private state: State,
    private readonly isDurable: boolean,
    private readonly environment: Environment,
  ) {
    this.synced = storage.hardState;
    this.snapshots.set(state.index, state);
  }

  private readonly snapshots = new Map<number, State>();

  get applied(): State {
    return this.state;
  }

  start(): void {
    this.incarnation++;
    this.environment.checker.restarted(this.id);
    this.node = this.environment.createNode(this.id, this.storage, this.state.index);
    this.observe();
  }

  /** @param losesCommit whether a commit index that was not synced is lost */
  crash(losesCommit: boolean): void {
    this.node = undefined;
    this.open = undefined;
    this.unwritten = [];
    if (losesCommit) this.storage.hardState = this.synced;
    if (!this.isDurable) {
      const state = this.snapshots.get(this.storage.latest?.index ?? 0);
      if (state === undefined) throw new Error(`${this.id} has lost its snapshot`);
      this.state = state;
    }
    this.storage.confState = this.state.confState;
  }

  /** Calls the node, then checks the properties. */
  act(what: (node: RaftNode) => void): void {
    if (this.node === undefined) return;
    what(this.node);
    this.observe();
  }

  hasWork(): boolean {
    return this.open !== undefined || this.node?.hasReady() === true;
  }

  /** Does the next step of the driver. */
  work(): void {
    const { node, open } = this;
    if (node === undefined) return;
    if (open === undefined) {
      if (node.hasReady()) this.begin(node.ready());
    } else if (open.stage === 'write') {
      this.write(open.ready);
      open.stage = 'promise';
    } else if (open.stage === 'promise') {
      this.send(open.ready.messagesAfterPersist);
      open.stage = 'apply';
    } else {
      this.open = undefined;
      this.apply(node, open.ready);
      node.advance();
    }
    this.observe();
  }

  takeSnapshot(keep: number): void {
    const { index, confState } = this.state;
    const term = this.storage.term(index);
    if (term === undefined || index <= (this.storage.latest?.index ?? 0)) return;
    const snapshot: SnapshotMetadata = { index, term, confState };
    this.storage.latest = snapshot;
    this.snapshots.set(index, this.state);
    const upTo = index - keep;
    if (upTo >= this.storage.firstIndex()) this.storage.compact(upTo);
  }

  private begin(ready: Ready): void {
    this.environment.checker.onReady(this, ready);
    this.unwritten = ready.entries;
    this.open = { ready, stage: 'write' };
    this.send(ready.messages);
  }

  private write(ready: Ready): void {
    if (ready.snapshot !== undefined) {
      // The snapshot's data was already received, and becomes durable together with it.
      this.snapshots.set(
        ready.snapshot.index,
        this.environment.checker.installed(this, ready.snapshot, this.state.index),
      );
    }
    this.storage.persist(ready);
    this.unwritten = [];
    if (ready.mustSync) this.synced = this.storage.hardState;
    this.environment.checker.written(this, ready);
    // Install the snapshot now: an older state machine would need entries that are gone after a crash.
    if (ready.snapshot !== undefined) this.restore(ready.snapshot.index);
  }

  private restore(index: number): void {
    this.state = this.snapshots.get(index) ?? this.state;
  }

  private send(messages: readonly Message[]): void {
    for (const message of messages) {
      this.environment.checker.onSend(this, message);
      this.environment.send(message);
    }
  }

  private apply(node: RaftNode, ready: Ready): void {
    for (const entry of ready.committedEntries) {
      if (entry.index !== this.state.index + 1) throw new Error(`${this.id}: ${entry.index} after ${this.state.index}`);
      const isConfChange = entry.type === 'conf-change';
      const confState = isConfChange ? node.applyConfChange(decodeConfChange(entry.data)) : this.state.confState;
      this.state = { index: entry.index, hash: hash(this.state.hash, entry), confState };
      this.environment.checker.applied(this, entry, this.state);
    }
    for (const { context, index } of ready.readStates) this.environment.checker.readServed(this, context, index);
  }

  private observe(): void {
    if (this.node !== undefined) this.environment.checker.observe(this, this.node.status());
  }
}

function hash(before: number, { term, index, data }: Entry): number {
  let value = Math.imul(before ^ term, 0x01000193) ^ index;
  for (const byte of data) value = Math.imul(value ^ byte, 0x01000193);
  return value >>> 0;
}

export type NodeFactory = (config: RaftConfig) => RaftNode;
