import { InjectClock, InjectConfig, InjectLogger, KeyReconciler, type ReconcileResult } from '#controller';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { type LogsConfig } from '../config';
import { BlockReader } from './block-reader';
import { mergeBlocks } from './merge-blocks';
import { Partitions } from './partitions';

const intervalMs = 60_000;
/** By the space for all lines. */
const partitionsInSpace = 10;

/** Begins partitions, removes old ones and merges small blocks, in one replica at a time. */
@KeyReconciler({ name: 'log_maintenance', workers: 1, keys: ['blocks'] })
export class MaintenanceReconciler implements KeyReconciler {
  private readonly partitions: Partitions;
  private readonly blocks: BlockReader;
  /** Lines before this one are merged. */
  private merged = 0;
  /** The next line at the time of the last call. */
  private seen = 0;

  constructor(
    @InjectClock() private readonly clock: Clock,
    @InjectLogger() private readonly logger: Logger,
    @InjectConfig() private readonly config: LogsConfig,
  ) {
    this.partitions = new Partitions(config.database.source);
    this.blocks = new BlockReader(config.database.source);
  }

  async reconcile(): Promise<ReconcileResult> {
    const { clock, logger } = this;
    const { retention, database } = this.config;
    await this.partitions.advance(clock.now(), retention.maximumBytes / partitionsInSpace);
    const removed = await this.partitions.removeOld(clock.now(), retention);
    if (removed > 0) logger.info({ partitions: removed }, 'old logs removed');
    this.merged = await mergeBlocks(database.source, this.merged, this.seen);
    this.seen = await this.blocks.nextNumber();
    return { requeueAfterMs: intervalMs };
  }
}
