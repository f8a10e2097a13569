interface Entry {
  delayMs: number;
  updatedAt: number;
}

/**
 * Exponential back-off by key, like `flowcontrol.Backoff` of client-go: the first failure is delayed by `initialMs`,
 * each additional one by twice as much, up to `maxMs`. After `resetMs` without a failure it starts again. Times are
 * wall-clock milliseconds, because they are compared with timestamps of the runtime.
 */
export class BackOff {
  private readonly entries = new Map<string, Entry>();

  /** The default is the kubelet's CrashLoopBackOff. */
  constructor(
    private readonly initialMs = 10_000,
    private readonly maxMs = 300_000,
    /** How long after a retry a failure counts as the first one. At most `2 * maxMs`. */
    private readonly resetMs = maxMs * 2,
  ) {}

  /** The current delay of a key; 0 if there is none. */
  delayOf(key: string): number {
    return this.entries.get(key)?.delayMs ?? 0;
  }

  /** When to retry after a failure at `since`. Undefined: now. */
  blockedUntil(key: string, since: number, now: number): number | undefined {
    const entry = this.entries.get(key);
    if (entry === undefined || this.hasExpired(entry, since)) return undefined;
    const until = since + entry.delayMs;
    return now < until ? until : undefined;
  }

  /** When to retry, counted from the last call of `next`. Undefined: now. */
  blockedUntilSinceUpdate(key: string, now: number): number | undefined {
    const entry = this.entries.get(key);
    if (entry === undefined || this.hasExpired(entry, now)) return undefined;
    const until = entry.updatedAt + entry.delayMs;
    return now < until ? until : undefined;
  }

  /** To be called with each retry: increases the delay for the next failure. */
  next(key: string, since: number, now: number): void {
    const entry = this.entries.get(key);
    if (entry === undefined || this.hasExpired(entry, since)) {
      this.removeExpired(now);
      this.entries.set(key, { delayMs: this.initialMs, updatedAt: now });
    } else {
      entry.delayMs = Math.min(entry.delayMs * 2, this.maxMs);
      entry.updatedAt = now;
    }
  }

  forget(prefix: string): void {
    for (const key of this.entries.keys()) if (key.startsWith(prefix)) this.entries.delete(key);
  }

  /** An entry applies to failures up to `2 * maxMs` after its update, and delays them by at most `maxMs`. */
  private removeExpired(now: number): void {
    for (const [key, { updatedAt }] of this.entries) if (now - updatedAt > this.maxMs * 3) this.entries.delete(key);
  }

  private hasExpired(entry: Entry, at: number): boolean {
    return at - entry.updatedAt > this.resetMs;
  }
}

export const maxRetryMs = 10_000;

/** Delay after an attempt that failed, with jitter. @param failures how many attempts have failed before */
export function retryDelay(failures: number, random: () => number): number {
  return Math.min(maxRetryMs, 1000 * 2 ** failures) * (0.75 + random() / 2);
}
