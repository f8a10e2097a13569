import { type Entry, type HardState } from '#raft';

/** A batch that must become durable as a whole. */
export interface JournalBatch {
  /**
   * Another member's snapshot, which is already durable. It replaces the whole log: entries up to this one and all
   * after it.
   */
  readonly snapshot?: { readonly index: number; readonly term: number };
  /** Replace existing entries from the first one's index on. */
  readonly entries: readonly Entry[];
  /** Absent: unchanged. */
  readonly hardState?: HardState;
}

/** Durable storage for Raft's log. */
export interface Journal {
  /**
   * Resolves when the next batch should be collected. Requests of several clients often arrive in one turn of the event loop, and a disk
   * writes them together as fast as one of them.
   */
  nextBatch(): Promise<void>;
  /**
   * Resolves when the batch is durable. Rejects with `StoreError` `no-space` if nothing was written and the log is
   * unchanged. After any other error the state on disk is unknown and the journal must not be used again.
   */
  save(batch: JournalBatch): Promise<void>;
}

/** Yields to the event loop after this many batches, so that a client that awaits each write cannot starve timers. */
const BATCHES_A_TURN = 256;

/** A journal without storage. */
export class MemoryJournal implements Journal {
  private batches = 0;

  async nextBatch(): Promise<void> {
    // Nothing is gained by waiting.
  }

  async save(): Promise<void> {
    if (++this.batches % BATCHES_A_TURN === 0) await new Promise((resolve) => setImmediate(resolve));
  }
}
