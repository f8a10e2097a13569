import { type Clock, getOrCreate, type Timer } from '#machinery';
import { type Lookup, type LookupOutcome } from './lookup';

/** A lookup that takes longer probably waits for a name server that does not respond. */
export const STALL_MS = 250;

export interface LookupQueueOptions {
  /** How many lookups this process can run at the same time. */
  readonly threads: number;
  readonly local: Lookup;
  /** Gets the lookups that find all threads stalled. */
  readonly overflow: Lookup;
  readonly clock: Clock;
}

/** Runs one lookup at a time for each name, and lets none wait for a thread behind stalled ones. Caches nothing. */
export class LookupQueue {
  private readonly pending = new Map<string, Promise<LookupOutcome>>();
  private readonly waiting: ((lookup: Lookup) => void)[] = [];
  private running = 0;
  /** Runs while all threads are busy. */
  private stallTimer: Timer | undefined;
  private isStalled = false;

  constructor(private readonly options: LookupQueueOptions) {}

  readonly lookup: Lookup = (name, options) => {
    const key = JSON.stringify([name, options]);
    return getOrCreate(this.pending, key, () => {
      const outcome = new Promise<LookupOutcome>((resolve) => {
        this.waiting.push((lookup) => resolve(lookup(name, options)));
        this.dispatch();
      });
      return outcome.finally(() => this.pending.delete(key));
    });
  };

  private dispatch(): void {
    const { threads, overflow, clock } = this.options;
    while (this.running < threads && this.waiting.length > 0) this.waiting.shift()!(this.lookUpLocally);
    if (this.isStalled) for (const start of this.waiting.splice(0)) start(overflow);
    if (this.running < threads) return;
    this.stallTimer ??= clock.setTimer(STALL_MS, () => {
      this.isStalled = true;
      this.dispatch();
    });
  }

  private readonly lookUpLocally: Lookup = async (name, options) => {
    this.running += 1;
    try {
      return await this.options.local(name, options);
    } finally {
      this.running -= 1;
      // The timer goes on while others wait. Otherwise a row of slow lookups could delay the last one without a limit.
      if (this.waiting.length === 0) this.endStall();
      this.dispatch();
    }
  };

  private endStall(): void {
    this.stallTimer?.cancel();
    this.stallTimer = undefined;
    this.isStalled = false;
  }
}
