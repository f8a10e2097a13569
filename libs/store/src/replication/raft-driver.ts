import {
  type Entry,
  type Message,
  type RaftNode,
  type ReadState,
  type Ready,
  type SnapshotMetadata,
  type SoftState,
} from '#raft';
import { StoreError } from '../key-value-store';
import { type Journal, type JournalBatch } from '../wal/journal';
import { type LogWindow } from './log-window';

/** What the driver needs from its owner. */
export interface RaftDriverHost {
  /** Called before each round: passes queued proposals and reads to the node. */
  gather(node: RaftNode): void;
  send(messages: readonly Message[]): void;
  onSoftState(state: SoftState): void;
  /** Replaces the state machine with a snapshot that was received before. */
  install(snapshot: SnapshotMetadata): Promise<void>;
  /** Called once for each committed entry, in order. */
  apply(entries: readonly Entry[]): Promise<void>;
  onReadStates(states: readonly ReadState[]): void;
  /**
   * Called when the disk has no space for a batch.
   * @returns true: no other member has seen the batch, so it was discarded; false: try it again
   */
  onNoSpace(error: StoreError): Promise<boolean>;
  /** Called when the driver has stopped because of an error. */
  onFailure(error: unknown): void;
}

/**
 * Executes the work that Raft returns, in rounds. Each round has at most one write with one `fdatasync`, while input
 * for the next round gathers. Messages that promise something are sent only after that is durable.
 */
export class RaftDriver {
  private running: Promise<void> | undefined;
  private waiting: (() => void)[] = [];
  private isStopped = false;
  private hasFailed = false;
  private node: RaftNode;

  /** @param createNode creates a node from the durable and applied state */
  constructor(
    private readonly createNode: () => RaftNode,
    private readonly log: LogWindow,
    private readonly journal: Journal,
    private readonly host: RaftDriverHost,
  ) {
    this.node = createNode();
  }

  /** For reading its state. Use `update` to change it. */
  get raft(): RaftNode {
    return this.node;
  }

  /**
   * Passes input to the node; the results follow in a later round. If Raft throws, which is a bug, the driver stops,
   * because the node's state is unknown.
   */
  update(change: (node: RaftNode) => void): void {
    if (this.hasFailed) return;
    try {
      change(this.node);
    } catch (error) {
      return this.fail(error);
    }
    this.kick();
  }

  /** Starts a round if none is running. */
  kick(): void {
    if (this.isStopped || this.hasFailed) return;
    this.running ??= this.run();
  }

  /** Stops after an error. A write in progress still completes. */
  fail(error: unknown): void {
    this.hasFailed = true;
    this.release();
    this.host.onFailure(error);
  }

  /** Resolves when the current round has ended; no other follows. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
  }

  /** Resolves when all consequences of the input so far have been executed. */
  nextRound(): Promise<void> {
    return new Promise((resolve) => {
      this.waiting.push(resolve);
      if (this.isStopped || this.hasFailed) this.release();
      else this.kick();
    });
  }

  /** Resolves when there is nothing left to do. */
  async settled(): Promise<void> {
    while (this.running !== undefined) await this.running;
  }

  private async run(): Promise<void> {
    try {
      for (;;) {
        await this.journal.nextBatch();
        if (this.isStopped || this.hasFailed) break;
        this.host.gather(this.node);
        const waiting = this.waiting.splice(0);
        const isIdle = !this.node.hasReady();
        if (!isIdle) await this.execute(this.node.ready());
        for (const resolve of waiting) resolve();
        if (isIdle && this.waiting.length === 0) break;
      }
    } catch (error) {
      this.fail(error);
    }
    this.running = undefined;
    if (this.isStopped) this.release();
  }

  private release(): void {
    for (const resolve of this.waiting.splice(0)) resolve();
  }

  private async execute(ready: Ready): Promise<void> {
    const { softState, hardState, messages, committedEntries, readStates } = ready;
    if (softState !== undefined) this.host.onSoftState(softState);
    const urgent = messages.filter((message) => !isCommitNotice(message));
    if (urgent.length > 0) this.host.send(urgent);
    const durable = durableBefore(ready);
    if (ready.mustSync || ready.entries.length > 0 || ready.snapshot !== undefined) {
      // Apply entries that are already durable while the disk writes the new ones.
      const [isSaved] = await Promise.all([this.persist(ready), this.apply(durable)]);
      if (!isSaved) {
        this.node = this.createNode();
        return;
      }
    } else {
      // A commit index alone needs no write: it is saved with the next batch, and Raft can determine it again after a
      // restart.
      if (hardState !== undefined) this.log.setHardState(hardState);
      if (ready.messagesAfterPersist.length > 0) this.host.send(ready.messagesAfterPersist);
      await this.apply(durable);
    }
    if (ready.snapshot !== undefined) await this.host.install(ready.snapshot);
    await this.apply(committedEntries.slice(durable.length));
    if (readStates.length > 0) this.host.onReadStates(readStates);
    if (urgent.length < messages.length) {
      // Let responses to clients go out first.
      if (committedEntries.length > 0) await new Promise((resolve) => setImmediate(resolve));
      this.host.send(messages.filter(isCommitNotice));
    }
    this.node.advance();
  }

  private async apply(entries: readonly Entry[]): Promise<void> {
    if (entries.length > 0) await this.host.apply(entries);
  }

  /** @returns false if the batch was discarded */
  private async persist({ snapshot, entries, hardState, messagesAfterPersist }: Ready): Promise<boolean> {
    const batch = { snapshot, entries, hardState: hardState ?? this.log.initialState().hardState };
    if (!(await this.save(batch))) return false;
    if (hardState !== undefined) this.log.setHardState(hardState);
    if (snapshot !== undefined) this.log.reset(snapshot);
    this.log.append(entries);
    if (messagesAfterPersist.length > 0) this.host.send(messagesAfterPersist);
    return true;
  }

  private async save(batch: JournalBatch): Promise<boolean> {
    for (;;) {
      try {
        await this.journal.save(batch);
        return true;
      } catch (error) {
        if (!(error instanceof StoreError) || error.code !== 'no-space') throw error;
        if (await this.host.onNoSpace(error)) return false;
      }
    }
  }
}

/** An append without entries, which only announces the commit index. */
function isCommitNotice(message: Message): boolean {
  return message.type === 'append' && message.entries.length === 0;
}

/**
 * The committed entries that are independent of what `ready` makes durable: neither part of it, nor affected by a
 * configuration change.
 */
function durableBefore({ entries, snapshot, committedEntries }: Ready): readonly Entry[] {
  if (snapshot !== undefined || committedEntries.some(({ type }) => type === 'conf-change')) return [];
  const first = entries[0]?.index ?? Infinity;
  const count = committedEntries.findIndex(({ index }) => index >= first);
  return count < 0 ? committedEntries : committedEntries.slice(0, count);
}
