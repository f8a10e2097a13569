import { setMaxListeners } from 'node:events';
import { backoffMs, delay } from '#machinery';
import { type BaseDependencies } from '#telemetry';

const restartDelays = { firstMs: 500, maxMs: 30_000 };
/** A run that has lasted so long has recovered. */
const stableMs = 5000;

/** Runs loops that must not end, and starts one again with back-off if it throws. */
export class LoopSupervisor {
  private readonly failures = new Map<string, string>();

  constructor(private readonly dependencies: BaseDependencies) {}

  /** The loops that have failed and not recovered yet, with their errors. */
  problems(): string[] {
    return [...this.failures].map(([name, error]) => `${name} has failed and is restarted: ${error}`);
  }

  /**
   * Resolves when `loop` has returned, or has thrown after the signal aborted. Never rejects.
   * @param loop its signal also aborts when it has thrown, which ends what it has started
   */
  async run(name: string, signal: AbortSignal, loop: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { clock, random, logger } = this.dependencies;
    // All loops of a component share the signal, which Node would report as a leak.
    setMaxListeners(0, signal);
    for (let attempt = 0; !signal.aborted; attempt++) {
      const run = new AbortController();
      const abort = (): void => run.abort(signal.reason);
      signal.addEventListener('abort', abort, { once: true });
      const recovery =
        attempt === 0
          ? undefined
          : clock.setTimer(stableMs, () => {
              this.failures.delete(name);
              attempt = 0;
            });
      try {
        await loop(run.signal);
        break;
      } catch (error) {
        signal.removeEventListener('abort', abort);
        run.abort(error);
        this.failures.set(name, String(error));
        logger.error({ err: error, loop: name }, 'a loop has failed, and is restarted');
      } finally {
        recovery?.cancel();
      }
      await delay(clock, backoffMs(attempt, restartDelays, random), signal).catch(() => undefined);
    }
    this.failures.delete(name);
  }
}
