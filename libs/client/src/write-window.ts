import { appendTo, type Clock } from '#machinery';

/** Writes in flight: enough to share an fsync of the store's log, and few enough to be served in tens of milliseconds. */
const SIZE = 64;
/** After this long a write no longer counts towards the limit, so that a slow webhook does not block other writes. */
const HOLD_MS = 500;

/**
 * Limits the writes that a group of clients has in flight, so that a burst waits here and not in the gateway, in front of users'
 * requests. A flow is a group of writes, usually from one identity. Flows are served round-robin, each in FIFO order.
 */
export class WriteWindow {
  private inFlight = 0;
  /** Callbacks that start the waiting writes of each flow. The map's order is the round-robin order. Empty queues are removed. */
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
    if (next === undefined) {
      this.inFlight--;
      return;
    }
    const [flow, queue] = next;
    this.waiting.delete(flow);
    queue.shift()?.();
    if (queue.length > 0) this.waiting.set(flow, queue);
  }
}
