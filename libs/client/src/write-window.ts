import { appendTo, type Clock } from '#machinery';

/** Enough to share a sync of the store's log, and few enough that the gateway has served them within tens of milliseconds. */
const SIZE = 64;
/** A write that takes longer waits for something other than the processor, such as a webhook. It gives up its place. */
const HOLD_MS = 500;

/**
 * Limits the writes that a group of clients has in flight, so that a burst waits here and not in the gateway, in front of users'
 * requests. Flows take turns, and the writes of a flow start in order. The queues hold only what callers are waiting for.
 */
export class WriteWindow {
  private inFlight = 0;
  /** By flow, in the order of their turns. No queue is empty. */
  private readonly waiting = new Map<string, (() => void)[]>();

  constructor(
    private readonly clock: Clock,
    private readonly size = SIZE,
  ) {}

  /** Starts the write when its turn has come. Settles like the write. */
  async run<T>(flow: string, write: () => Promise<T>): Promise<T> {
    if (this.inFlight < this.size) this.inFlight++;
    else await new Promise<void>((start) => appendTo(this.waiting, flow, start));
    let hasPlace = true;
    const leave = (): void => {
      if (hasPlace) this.passOn();
      hasPlace = false;
    };
    const timer = this.clock.setTimer(HOLD_MS, leave);
    try {
      return await write();
    } finally {
      timer.cancel();
      leave();
    }
  }

  private passOn(): void {
    const [next] = this.waiting;
    if (next === undefined) return void this.inFlight--;
    const [flow, queue] = next;
    this.waiting.delete(flow);
    queue.shift()?.();
    if (queue.length > 0) this.waiting.set(flow, queue);
  }
}
