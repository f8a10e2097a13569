import { binarySearch, type Clock, type Timer } from '#machinery';

interface Scheduled {
  /** The due time in this clock's monotonic time. */
  readonly due: number;
  readonly sequence: number;
  readonly callback: () => void;
}

/** When an advance waits for the resulting work: after each timer, or after the last timer of each millisecond. */
type Settling = 'each timer' | 'each millisecond';

/** Timers of Node.js overflow beyond 2^31 ms. */
const LONGEST_WAIT_MS = 24 * 3_600_000;

/**
 * A clock that runs in real time and can also be advanced. Timers then fire in order of their due time, and of their creation if
 * that is equal. Uses one timer of the process, and none while nothing is scheduled.
 */
export class TestClock implements Clock {
  /** Sorted by due time. */
  private readonly scheduled: Scheduled[] = [];
  private readonly wallOrigin = Date.now() - performance.now();
  /** The sum of all advances. */
  private ahead = 0;
  /** The time during an advance, which changes only in its steps. */
  private stoodAt: number | undefined;
  private wakeUp: { readonly due: number; readonly handle: NodeJS.Timeout } | undefined;
  private sequence = 0;
  private advancing: Promise<void> = Promise.resolve();

  now(): number {
    return Math.floor(this.wallOrigin + this.monotonic());
  }

  monotonic(): number {
    return this.stoodAt ?? performance.now() + this.ahead;
  }

  setTimer(ms: number, callback: () => void): Timer {
    // As in Node.js, a delay takes at least a millisecond. A caller that waits for a rounding error would otherwise get a timer for
    // the current time, again and again, and an advance would never end.
    const timer = { due: this.monotonic() + (ms > 0 ? Math.max(1, ms) : 0), sequence: this.sequence++, callback };
    this.scheduled.splice(this.placeOf(timer), 0, timer);
    this.arm();
    return {
      cancel: () => {
        const place = this.placeOf(timer);
        if (this.scheduled[place] !== timer) return;
        this.scheduled.splice(place, 1);
        this.arm();
      },
    };
  }

  /** The number of scheduled timers. Zero after a clean stop. */
  get pending(): number {
    return this.scheduled.length;
  }

  /**
   * Advances the time by `ms`. Waits for `settle` at the start, after each timer that fires, and at the end, so that the
   * resulting work is complete. Concurrent calls run one after the other. Afterwards the clock runs in real time again.
   * @param settling `'each millisecond'` is faster, because the watchdogs of all informers are due at the same time
   */
  advance(ms: number, settle: () => Promise<void>, settling: Settling = 'each timer'): Promise<void> {
    const advance = this.advancing.then(() => this.step(ms, settle, settling));
    this.advancing = advance.catch(() => undefined);
    return advance;
  }

  private async step(ms: number, settle: () => Promise<void>, settling: Settling): Promise<void> {
    const from = (this.stoodAt = this.monotonic());
    const target = from + ms;
    this.arm();
    try {
      await settle();
      for (let next = this.scheduled[0]; next !== undefined && next.due <= target; next = this.scheduled[0]) {
        this.scheduled.shift();
        this.stoodAt = Math.max(this.stoodAt, next.due);
        next.callback();
        const following = this.scheduled[0]?.due ?? Infinity;
        const isLastOfMillisecond = following > target || Math.floor(following) > Math.floor(this.stoodAt);
        if (settling === 'each timer' || isLastOfMillisecond) await settle();
      }
      this.stoodAt = target;
    } finally {
      this.ahead = this.stoodAt - performance.now();
      this.stoodAt = undefined;
      this.arm();
    }
  }

  /** The index of a timer, or the index at which to insert it. */
  private placeOf({ due, sequence }: Scheduled): number {
    return binarySearch(
      this.scheduled,
      (other) => other.due > due || (other.due === due && other.sequence >= sequence),
    );
  }

  /** Schedules the process's timer for the next due time. */
  private arm(): void {
    const due = this.stoodAt === undefined ? this.scheduled[0]?.due : undefined;
    if (this.wakeUp?.due === due) return;
    if (this.wakeUp !== undefined) clearTimeout(this.wakeUp.handle);
    this.wakeUp = undefined;
    if (due === undefined) return;
    const wait = Math.min(LONGEST_WAIT_MS, Math.max(0, Math.ceil(due - this.monotonic())));
    this.wakeUp = { due, handle: setTimeout(() => this.fire(), wait) };
  }

  private fire(): void {
    this.wakeUp = undefined;
    const next = this.scheduled[0];
    // Node.js may fire up to a millisecond early.
    if (next === undefined || next.due > this.monotonic()) return this.arm();
    this.scheduled.shift();
    // Schedule the next timer first, because the callback may throw. As with Node's timers, that is an uncaught exception.
    this.arm();
    next.callback();
  }
}
