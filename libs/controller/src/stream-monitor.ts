import {
  type Bus,
  type BusSubscription,
  type EventMessage,
  idleSubject,
  isEventMessage,
  smallClusterNodes,
} from '#bus';
import { type Clock, scaleTimeout, Semaphore, type Timer } from '#machinery';

/** Informers get a heartbeat every second. After this long without a message, they assume that events were lost. */
export const staleMs = scaleTimeout(5000);

const JITTER_MS_PER_NODE = 2;

interface StreamReader {
  /** Handles a heartbeat from `idleSubject`: in its range of revisions, only Leases have changed. */
  receiveIdle(interval: EventMessage): void;
  /**
   * Requests a replay of missed events if no message has arrived for `staleMs`.
   * @returns the monotonic time at which to call this again
   */
  checkSilence(now: number): number;
}

/** Follows `idleSubject` and detects silence for all informers of a connection, with one subscription and one timer. */
export class StreamMonitor {
  /** The number of Nodes, which scales the jitter of replays. Only workers count them, so other components replay at once. */
  nodeCount = 0;
  /** A worker of a large cluster requests one replay at a time, since a slow gateway makes it repeat each of them. */
  readonly replays = new Semaphore(1);
  private readonly readers = new Set<StreamReader>();
  private subscription: BusSubscription | undefined;
  private timer: Timer | undefined;

  constructor(
    private readonly bus: Bus,
    private readonly clock: Clock,
  ) {}

  /** The time over which the workers of the cluster spread their replays. */
  get jitterMs(): number {
    return this.nodeCount > smallClusterNodes ? this.nodeCount * JITTER_MS_PER_NODE : 0;
  }

  add(reader: StreamReader): void {
    this.readers.add(reader);
    if (this.readers.size > 1) return;
    // A lost heartbeat needs no replay, because the next one covers its revisions too.
    this.subscription = this.bus.subscribe(idleSubject, ({ payload }) => {
      if (!isEventMessage(payload) || payload.events.length > 0) return;
      for (const one of this.readers) one.receiveIdle(payload);
    });
    this.check();
  }

  remove(reader: StreamReader): void {
    if (!this.readers.delete(reader) || this.readers.size > 0) return;
    this.subscription?.close();
    this.timer?.cancel();
  }

  private check(): void {
    const now = this.clock.monotonic();
    let next = Infinity;
    for (const reader of this.readers) next = Math.min(next, reader.checkSilence(now));
    this.timer = this.clock.setTimer(Math.max(1, next - now), () => this.check());
  }
}
