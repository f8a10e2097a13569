import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { type Clock, PeriodicTask } from '#machinery';
import { type KeyValueStore, StoreError } from '#store';
import { type Logger } from '#telemetry';
import { compactionKey } from '../core/cache/cache-feed';
import { CLOCK, LOGGER, STORE } from '../core/tokens';

const everyMs = 60_000;
/** History is kept for this many rounds. */
const keptRounds = 5;
const key = compactionKey;

/**
 * Compacts history that is older than five minutes, every minute, so that continue tokens expire at a predictable time.
 * All gateways compete for a transaction on the shared key. The winner compacts to the revision that was current five
 * rounds before.
 */
@Injectable()
export class Compactor implements OnApplicationBootstrap, OnApplicationShutdown {
  private readonly task: PeriodicTask;
  /** The key's version as last seen by this gateway. */
  private version = 0;
  /** The store's revisions in the last rounds, the oldest first. */
  private readonly revisions: number[] = [];

  constructor(
    @Inject(STORE) private readonly store: KeyValueStore,
    @Inject(CLOCK) clock: Clock,
    @Inject(LOGGER) logger: Logger,
  ) {
    this.task = new PeriodicTask(clock, everyMs, () =>
      this.round().catch((error: unknown) => logger.warn({ err: error }, 'cannot compact the store')),
    );
  }

  onApplicationBootstrap(): void {
    this.task.start();
  }

  onApplicationShutdown(): void {
    void this.task.stop();
  }

  private async round(): Promise<void> {
    const target = this.revisions.length < keptRounds ? 0 : (this.revisions.shift() ?? 0);
    const response = await this.store.txn({
      compare: [{ key, target: 'version', result: 'equal', operand: this.version }],
      success: [{ type: 'put', request: { key, value: Buffer.from(String(target)) } }],
      failure: [{ type: 'range', request: { key } }],
    });
    this.revisions.push(response.revision);
    if (!response.succeeded) {
      const range = response.responses[0];
      this.version = range?.type === 'range' ? (range.response.kvs[0]?.version ?? 0) : 0;
      return;
    }
    this.version++;
    if (target === 0) return;
    try {
      await this.store.compact(target);
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'compacted') throw error;
    }
  }
}
