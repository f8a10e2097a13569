import { type OnApplicationShutdown } from '@nestjs/common';
import { InjectConfig, InjectLogger, KeyReconciler, type ReconcileResult } from '#controller';
import { type Logger } from '#telemetry';
import { type LogsConfig } from '../config';
import { LogMetrics } from '../log-metrics';
import { toEntries } from '../search/entry';
import { Sources } from '../search/sources';
import { BlockReader, linesOf, type StoredLine } from '../storage/block-reader';
import { type ForwardedLine, Unavailable } from './destination';

const pollMs = 1000;

/**
 * Sends stored lines to another system, in one replica at a time. The database has the number of the next line, so that none is missing after a
 * failure of either side. If the system is down for longer than lines are kept, those that were removed are missing.
 */
@KeyReconciler({ name: 'log_forwarding', workers: 1, retryDelayMs: 500, keys: ['lines'] })
export class ForwardReconciler implements KeyReconciler, OnApplicationShutdown {
  private readonly blocks: BlockReader;
  private readonly sources: Sources;

  constructor(
    private readonly metrics: LogMetrics,
    @InjectLogger() private readonly logger: Logger,
    @InjectConfig() private readonly config: LogsConfig,
  ) {
    this.blocks = new BlockReader(config.database.source);
    this.sources = new Sources(config.database.source);
  }

  onApplicationShutdown(): void {
    this.config.forward?.close();
  }

  async reconcile(_key: string, signal: AbortSignal): Promise<ReconcileResult | void> {
    const { forward, database } = this.config;
    if (forward === undefined) return;
    const [row]: { id: string; next_line: string }[] = await database.source.query(
      `INSERT INTO forwarding (name) VALUES ($1) ON CONFLICT (name) DO UPDATE SET name = excluded.name
       RETURNING id, next_line`,
      [forward.name],
    );
    let next = Number(row?.next_line);
    const end = await this.blocks.nextNumber();
    while (next < end && !signal.aborted) {
      const blocks = await this.blocks.from(next, end);
      if (blocks.length === 0) break;
      for (const block of blocks) {
        const lines = (await linesOf(block)).filter(({ number }) => number >= next);
        if (lines.length === 0) continue;
        try {
          const refused = await forward.destination.send(await this.toForwarded(lines, row?.id ?? ''), signal);
          this.metrics.forwardedLines.inc({ result: 'accepted' }, lines.length - refused.length);
          this.report(refused);
        } catch (error) {
          this.metrics.forwardingFailures.inc();
          if (error instanceof Unavailable && error.retryAfterMs !== undefined) {
            this.logger.warn({ reason: error.message }, 'lines cannot be forwarded now, and are kept');
            return { requeueAfterMs: error.retryAfterMs };
          }
          throw error;
        }
        next = lines.at(-1)!.number + 1;
        await database.source.query('UPDATE forwarding SET next_line = $1 WHERE name = $2', [next, forward.name]);
      }
    }
    return { requeueAfterMs: pollMs };
  }

  private report(refused: readonly string[]): void {
    if (refused.length === 0) return;
    this.metrics.forwardedLines.inc({ result: 'refused' }, refused.length);
    const { logger } = this;
    logger.warn({ count: refused.length, reason: refused[0]?.slice(0, 500) }, 'forwarded lines were refused');
  }

  private async toForwarded(lines: readonly StoredLine[], database: string): Promise<ForwardedLine[]> {
    const entries = await toEntries(lines, this.sources);
    return lines.map(({ number, time }, index) => ({
      entry: entries[index]!,
      id: `${database}-${number}`,
      nanoseconds: `${time}${String(number % 1000).padStart(3, '0')}`,
    }));
  }
}
