import { type Clock, PeriodicTask } from '#machinery';
import { type Logger } from '#telemetry';

/** Upstream's interval for `default/kubernetes`. */
const everyMs = 10_000;

/**
 * Periodically restores objects that every cluster needs, for example after `kubectl delete service --all`. It reads
 * from the cache and writes only what is missing.
 */
export function restoringTask(ensure: () => Promise<void>, clock: Clock, logger: Logger): PeriodicTask {
  return new PeriodicTask(clock, everyMs, () =>
    ensure().catch((error: unknown) => logger.warn({ err: error }, 'cannot restore what every cluster needs')),
  );
}
