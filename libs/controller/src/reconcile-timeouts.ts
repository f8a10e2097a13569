import { setMaxListeners } from 'node:events';
import { type Clock, formatDuration, getOrCreate } from '#machinery';
import { type Logger, metricsIn, type Registry } from '#telemetry';

/** The reason of the signal of a call that has taken too long. */
export class ReconcileTimeoutError extends Error {
  override readonly name = 'TimeoutError';
}

export interface TimeoutOptions {
  readonly name: string;
  readonly timeoutMs: number;
  /** Whether the key still stands for an object. */
  readonly exists: (key: string) => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Registry;
}

/** Limits how long a call occupies its worker, during one term. JavaScript cannot end the call itself. */
export class ReconcileTimeouts {
  /** Kept between the calls for an object, so that work in the background also learns of the end of the term. */
  private readonly signals = new Map<string, AbortController>();
  private readonly calls = new Set<Promise<void>>();
  private readonly timeouts: { inc(value?: number): void };

  constructor(
    private readonly options: TimeoutOptions,
    private readonly term: AbortSignal,
  ) {
    const help = 'Reconcile calls that exceeded their time limit';
    const { counter } = metricsIn(options.metrics, 'controller_runtime_', ['controller']);
    this.timeouts = counter('reconcile_timeouts_total', help).labels({ controller: options.name });
    this.timeouts.inc(0);
    term.addEventListener('abort', () => this.signals.forEach((each) => each.abort(term.reason)), { once: true });
  }

  /** Resolves when the call has returned or timed out. @param call must not reject */
  run(key: string, call: (signal: AbortSignal) => Promise<void>, onReturned: () => void): Promise<void> {
    const { clock, timeoutMs, logger, exists } = this.options;
    const controller = getOrCreate(this.signals, key, () => new AbortController());
    setMaxListeners(0, controller.signal);
    if (this.term.aborted) controller.abort(this.term.reason);
    return new Promise((resolve) => {
      const timer = clock.setTimer(timeoutMs, () => {
        const error = new ReconcileTimeoutError(`reconciling timed out after ${formatDuration(timeoutMs)}`);
        logger.warn(
          { key },
          `${error.message}, and is retried when the call returns; pass on its signal, or raise timeoutMs`,
        );
        this.timeouts.inc();
        controller.abort(error);
        resolve();
      });
      const running = call(controller.signal).finally(() => {
        timer.cancel();
        this.calls.delete(running);
        if (controller.signal.aborted || !exists(key)) this.signals.delete(key);
        onReturned();
        resolve();
      });
      this.calls.add(running);
    });
  }

  /** Resolves when the calls that have timed out have returned, too. */
  async returned(): Promise<void> {
    await Promise.all(this.calls);
  }
}

/** A call that returns after its timeout may have left its work unfinished. */
export function throwIfTimedOut(signal: AbortSignal): void {
  if (signal.reason instanceof ReconcileTimeoutError) throw signal.reason;
}
