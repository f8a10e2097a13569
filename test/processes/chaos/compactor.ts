import { setTimeout as wait } from 'node:timers/promises';
import { type KeyValueStore, StoreError } from '#store';
import { type Random } from '#testing';

/** How far history may have been compacted. */
export interface CompactionState {
  /** The newest revision whose compaction was requested. It may or may not have happened. */
  readonly requested: number;
  /** The newest revision whose compaction was acknowledged. */
  readonly acknowledged: number;
}

/** Regularly compacts history that all observers have seen. */
export class Compactor implements CompactionState {
  readonly violations: string[] = [];
  requested = 0;
  acknowledged = 0;
  private readonly stopping = new AbortController();
  private readonly work: Promise<void>;

  /**
   * @param seen the newest revision that all observers have seen
   * @param before called before each compaction, while the history is still complete
   */
  constructor(
    private readonly stores: () => readonly KeyValueStore[],
    private readonly random: Random,
    private readonly seen: () => number,
    private readonly before: (revision: number) => Promise<void>,
  ) {
    this.work = this.run();
    // `finish` reports the error.
    this.work.catch(() => undefined);
  }

  async finish(): Promise<void> {
    this.stopping.abort();
    await this.work;
  }

  private async run(): Promise<void> {
    while (!this.stopping.signal.aborted) {
      await wait(this.random.between(500, 4_000), undefined, { signal: this.stopping.signal }).catch(() => undefined);
      const revision = this.seen();
      if (revision <= this.requested) continue;
      // Set this first, so that observers that join during `before` start after the compacted revision.
      this.requested = revision;
      await this.before(revision);
      try {
        await this.random.one(this.stores()).compact(revision);
        this.acknowledged = revision;
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        if (!['unavailable', 'closed', 'no-space'].includes(error.code))
          this.violations.push(`compaction of ${revision} failed with ${error.code}: ${error.message}`);
      }
    }
  }
}
