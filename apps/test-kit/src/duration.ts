import { durationMs as parseMs } from '#machinery';

/**
 * Converts `'10m'`, `'1h30m'`, `'2.5s'` or `'3d'` to milliseconds. Numbers are milliseconds already. Throws a `TypeError` for
 * invalid and negative durations.
 */
export function durationMs(duration: number | string): number {
  const ms = typeof duration === 'number' ? duration : parseMs(duration);
  if (ms !== undefined && Number.isFinite(ms) && ms >= 0) return ms;
  throw new TypeError(
    `${JSON.stringify(duration)} is not a valid duration: use milliseconds, or text such as '500ms', '10m', '1h30m', '3d'`,
  );
}

/** Limits a delay to what `setTimeout` accepts. It would fire at once for a longer one, such as `Infinity`. */
export function timerMs(ms: number): number {
  return Math.min(Math.max(0, ms), 2 ** 31 - 1);
}
