import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { type Clock, PeriodicTask } from '#machinery';
import { type KeyValueStore, StoreError } from '#store';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../config';
import { compactionKey } from '../core/cache/cache-feed';
import { CLOCK, CONFIG, LOGGER, STORE } from '../core/tokens';

/** History is kept for this many rounds. */
const keptRounds = 5;
const key = compactionKey;

/**
 * Compacts history that is older than `storeHistoryMs`, in frequent rounds, so that continue tokens expire at a predictable time.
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
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(CONFIG) { storeHistoryMs = 300_000 }: Pick<GatewayConfig, 'storeHistoryMs'>,
  ) {
    this.task = new PeriodicTask(clock, storeHistoryMs / keptRounds, () =>
      this.round().catch((error: unknown) => logger.warn({ err: error }, 'cannot compact the store')),
    );
  }

  onApplicationBootstrap(): void {
    void this.resume()
      .catch((err: unknown) => this.logger.warn({ err }, 'cannot read the earlier rounds of compaction'))
      .then(() => this.task.start());
  }

  onApplicationShutdown(): void {
    void this.task.stop();
  }

  /** Reads the last rounds from the key's own history. Otherwise a gateway that restarts often would never compact. */
  private async resume(): Promise<void> {
    let [round] = (await this.store.range({ key })).kvs;
    this.version = round?.version ?? 0;
    while (round !== undefined && this.revisions.length < keptRounds) {
      this.revisions.unshift(round.modRevision);
      round = (await this.store.range({ key, revision: round.modRevision - 1 }).catch(ignoreCompacted))?.kvs[0];
    }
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
    if (target !== 0) await this.store.compact(target).catch(ignoreCompacted);
  }
}

function ignoreCompacted(error: unknown): undefined {
  if (!(error instanceof StoreError) || error.code !== 'compacted') throw error;
}
