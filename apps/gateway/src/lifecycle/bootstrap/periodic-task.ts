import { type Clock, type Timer } from '#machinery';
import { type Logger } from '#telemetry';

/** Upstream's interval for `default/kubernetes`. */
const everyMs = 10_000;

/**
 * Periodically restores objects that every cluster needs, for example after `kubectl delete service --all`. It reads
 * from the cache and writes only what is missing.
 */
export class PeriodicTask {
  private timer: Timer | undefined;
  private round: Promise<void> = Promise.resolve();
  private stopped = false;

  constructor(
    private readonly ensure: () => Promise<void>,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {}

  start(): void {
    this.timer = this.clock.setTimer(everyMs, () => {
      this.round = this.ensure()
        .catch((error: unknown) => this.logger.warn({ err: error }, 'cannot restore what every cluster needs'))
        .finally(() => {
          if (!this.stopped) this.start();
        });
    });
  }

  /** Resolves when the current round has finished. */
  async stop(): Promise<void> {
    this.stopped = true;
    this.timer?.cancel();
    await this.round;
  }
}
