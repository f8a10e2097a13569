/** Each time this many more events are waiting, one more is written concurrently. */
const eventsPerWrite = 64;
/** Fewer writes than this save little by sharing a sync. */
const smallestBatch = 16;
/** As many as the scheduler has bindings in progress, so that its events do not overflow their queue. */
const maxConcurrency = 256;

/**
 * How many events to write concurrently. While few are waiting, they yield to the requests that pods wait for. In a long burst they
 * must keep up, and writes that share a sync of the store's log take less than half the CPU time.
 */
export function concurrencyFor(backlog: number): number {
  if (backlog < eventsPerWrite) return 1;
  return Math.min(maxConcurrency, Math.max(smallestBatch, 1 + Math.floor(backlog / eventsPerWrite)));
}

/** Limits the concurrent writes of several recorders, such as those of all node agents in a process. They take turns. */
export class EventThrottle {
  /** The events in the queues of the recorders, which keep it current. */
  backlog = 0;
  private active = 0;
  private readonly waiting: (() => void)[] = [];

  /** Runs a write when its turn has come. Settles like the write. */
  async run(write: () => Promise<void>): Promise<void> {
    await new Promise<void>((resolve) => {
      this.waiting.push(resolve);
      this.startWaiting();
    });
    try {
      await write();
    } finally {
      this.active--;
      this.startWaiting();
    }
  }

  private startWaiting(): void {
    // One more, so that a slow write does not hold up all other recorders.
    while (this.waiting.length > 0 && this.active < concurrencyFor(this.backlog + this.waiting.length) + 1) {
      this.active++;
      this.waiting.shift()?.();
    }
  }
}
