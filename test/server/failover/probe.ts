import { setTimeout as wait } from 'node:timers/promises';
import { errorMessage } from '#machinery';

const PAUSE_MS = 250;

/** Starts an action four times a second, without waiting for the earlier ones, and records the results. */
export class Probe {
  isPaused = false;
  readonly failures: { readonly at: number; readonly message: string }[] = [];
  private readonly successes: number[] = [];
  private readonly pending = new Set<Promise<unknown>>();
  private readonly timer: NodeJS.Timeout;

  /** @param action must have a time limit */
  constructor(action: () => Promise<unknown>) {
    this.timer = setInterval(() => {
      if (this.isPaused) return;
      const attempt = action()
        .then(
          () => this.successes.push(performance.now()),
          (error: unknown) => this.failures.push({ at: performance.now(), message: errorMessage(error) }),
        )
        .finally(() => this.pending.delete(attempt));
      this.pending.add(attempt);
    }, PAUSE_MS);
  }

  /** The longest time without a success between `since` and now, in seconds. */
  longestGap(since: number): number {
    const times = [since, ...this.successes.filter((at) => at > since), performance.now()];
    return times.reduce((longest, at, index) => Math.max(longest, at - (times[index - 1] ?? at)), 0) / 1000;
  }

  /** Resolves after eight successes in a row. */
  async untilSteady(timeoutMs: number): Promise<void> {
    const start = performance.now();
    while ((this.successes.at(-8) ?? 0) < Math.max(start, this.failures.at(-1)?.at ?? 0)) {
      if (performance.now() - start > timeoutMs) throw new Error(`still failing: ${this.failures.at(-1)?.message}`);
      await wait(PAUSE_MS);
    }
  }

  async stop(): Promise<void> {
    clearInterval(this.timer);
    await Promise.all(this.pending);
  }
}
