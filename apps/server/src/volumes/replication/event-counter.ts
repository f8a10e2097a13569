import { systemClock } from '#machinery';

/** Counts events, so that a loop can wait for the next one without missing any. */
export class VolumeEventCounter {
  count = 0;
  private readonly waiting = new Set<() => void>();

  tick(): void {
    this.count++;
    for (const wake of this.waiting) wake();
  }

  /** Resolves when `count` differs from `seen`, after `limitMs`, or when the signal aborts. */
  after(seen: number, limitMs: number, signal: AbortSignal): Promise<void> {
    if (this.count !== seen || signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.waiting.delete(wake);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const timer = systemClock.setTimer(Math.max(0, limitMs), wake);
      this.waiting.add(wake);
      signal.addEventListener('abort', wake);
    });
  }

  /** Runs `work` after each tick, one run at a time, until the signal aborts. `work` must not reject. */
  async each(signal: AbortSignal, work: () => Promise<void> | void): Promise<void> {
    while (!signal.aborted) {
      const seen = this.count;
      await work();
      await this.after(seen, 60_000, signal);
    }
  }
}
