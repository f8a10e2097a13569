import { setMaxListeners } from 'node:events';
import { hasReason } from '#machinery';
import { type Logger } from '#telemetry';
import { type ReconcileTimeouts, throwIfTimedOut } from './reconcile-timeouts';
import { type KeyReconciler, TerminalError } from './reconciler';
import { type WorkQueue } from './work-queue';

export interface ReconcilerRun {
  readonly reconciler: KeyReconciler;
  readonly queue: WorkQueue;
  readonly workers: number;
  readonly logger: Logger;
  readonly timeouts?: ReconcileTimeouts;
  /** See `ControllerDependencies`. */
  readonly quietRetries?: number;
}

/** Reconciles keys from the queue until the signal aborts. Resolves when the last `reconcile` has returned; never rejects. */
export async function runReconciler(run: ReconcilerRun, signal: AbortSignal): Promise<void> {
  // Each waiting worker adds a listener, which Node would report as a leak.
  setMaxListeners(0, signal);
  await Promise.all(Array.from({ length: run.workers }, () => work(run, signal)));
  if (run.timeouts) await run.timeouts.returned();
}

async function work(run: ReconcilerRun, signal: AbortSignal): Promise<void> {
  for (;;) {
    const key = await run.queue.take(signal);
    if (key === undefined) return;
    const done = (): void => run.queue.done(key);
    if (run.timeouts) await run.timeouts.run(key, (limited) => reconcileOnce(run, key, limited), done);
    else await reconcileOnce(run, key, signal).finally(done);
  }
}

async function reconcileOnce(run: ReconcilerRun, key: string, signal: AbortSignal): Promise<void> {
  const { queue, reconciler, logger, quietRetries = Infinity } = run;
  try {
    const result = await reconciler.reconcile(key, signal);
    throwIfTimedOut(signal);
    queue.forget(key);
    if (result?.requeueAfterMs !== undefined) queue.addAfter(key, result.requeueAfterMs);
  } catch (error) {
    if (error instanceof TerminalError) {
      logger.warn({ key, err: error }, 'reconciling failed, and is not retried');
      return queue.forget(key);
    }
    const isStale = hasReason(error, 'Conflict', 'NotFound') && queue.failuresOf(key) < quietRetries;
    if (isStale) logger.debug({ key, error }, 'stale cache, reconciling again');
    else if (!signal.aborted)
      logger.warn({ key, err: error, failures: queue.failuresOf(key) + 1 }, 'reconciling failed');
    queue.addRateLimited(key);
  }
}
