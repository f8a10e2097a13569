import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { type Clock, type Timer } from '#machinery';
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
  private timer: Timer | undefined;
  private stopped = false;
  /** The key's version as last seen by this gateway. */
  private version = 0;
  /** The store's revisions in the last rounds, the oldest first. */
  private readonly revisions: number[] = [];

  constructor(
    @Inject(STORE) private readonly store: KeyValueStore,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    this.schedule();
  }

  onApplicationShutdown(): void {
    this.stopped = true;
    this.timer?.cancel();
  }

  private schedule(): void {
    this.timer = this.clock.setTimer(everyMs, () => {
      this.round()
        .catch((error: unknown) => this.logger.warn({ err: error }, 'cannot compact the store'))
        .finally(() => {
          if (!this.stopped) this.schedule();
        });
    });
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
