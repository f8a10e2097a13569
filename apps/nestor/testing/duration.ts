/** The units of Go's durations, and days. */
const units: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/**
 * Converts `'10m'`, `'1h30m'`, `'2.5s'` or `'3d'` to milliseconds. Numbers are milliseconds already. Throws a `TypeError` for
 * invalid and negative durations.
 */
export function durationMs(duration: number | string): number {
  if (typeof duration === 'number') {
    if (Number.isFinite(duration) && duration >= 0) return duration;
  } else if (/^(\d+(\.\d+)?(ms|[smhd]))+$/.test(duration)) {
    let total = 0;
    for (const [, amount, unit = ''] of duration.matchAll(/(\d+(?:\.\d+)?)(ms|[smhd])/g)) {
      total += Number(amount) * (units[unit] ?? 0);
    }
    return total;
  }
  throw new TypeError(
    `${JSON.stringify(duration)} is not a valid duration: use milliseconds, or text such as '500ms', '10m', '1h30m', '3d'`,
  );
}

/** Limits a delay to what `setTimeout` accepts. It would fire at once for a longer one, such as `Infinity`. */
export function timerMs(ms: number): number {
  return Math.min(Math.max(0, ms), 2 ** 31 - 1);
}
