export interface BackoffLimits {
  readonly firstMs: number;
  readonly maxMs: number;
}

/**
 * The delay before a retry, which doubles with each failure. Its upper half is random, so that those who failed together do not
 * retry together.
 * @param attempt 0 for the first retry
 */
export function backoffMs(attempt: number, { firstMs, maxMs }: BackoffLimits, random: () => number): number {
  return Math.min(maxMs, firstMs * 2 ** attempt) * (0.5 + random() / 2);
}
