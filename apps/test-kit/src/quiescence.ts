import { type Bus, type EventMessage } from '#bus';

export interface QuiescenceOptions {
  /** Whether no component has pending work. */
  readonly isIdle: () => boolean;
  /** Real time in milliseconds from an arbitrary origin. */
  readonly now: () => number;
}

/**
 * The number of consecutive turns of the event loop without activity after which the cluster is idle. Work that is split over
 * several turns (the scheduler's slices, the store's pages) continues in the very next turn.
 */
const QUIET_TURNS = 4;
/** Pending work without activity for this long, in real time, waits for the cluster's clock. */
const STALLED_MS = 25;
/** A busy machine may not run the process at all in that time, so this many turns must pass too. */
const STALLED_TURNS = 100;
/** A client in this process needs a few turns to read an event from its socket, connect, and send the next request. */
const CLIENT_TURNS = 16;
/** Clients that never pause are not awaited for longer than this, in real time. */
const CLIENT_LIMIT_MS = 1000;

/**
 * Detects when a cluster in this process is idle: the bus has no pending requests or messages, no work queue processes a key, and
 * several turns of the event loop pass without a write, a request or an event. Empty intervals on the bus do not count as
 * activity.
 */
export class Quiescence {
  /** Counts all activity. */
  private moves = 0;
  /** Counts the starts and ends of HTTPS requests. */
  private requests = 0;
  /** Pending requests and messages. */
  private underWay = 0;
  /** The value of `moves` when the pending work was found to wait for the clock. */
  private stalledAt = -1;

  constructor(private readonly options: QuiescenceOptions) {}

  /** Records activity. */
  moved(): void {
    this.moves++;
  }

  /** Records that an HTTPS request has started or ended. */
  requested(): void {
    this.requests++;
  }

  /** Wraps a bus to record its activity. */
  watch(bus: Bus): Bus {
    return {
      publish: (subject, payload) => {
        if ((payload as Partial<EventMessage>).events?.length !== 0) this.moves++;
        bus.publish(subject, payload);
      },
      subscribe: (subject, handler, options) =>
        bus.subscribe(
          subject,
          (message) => {
            const pending = handler(message);
            return pending === undefined ? undefined : this.during(pending);
          },
          options,
        ),
      request: (subject, payload, options) => this.during(bus.request(subject, payload, options)),
      serve: (subject, queue, handler) => bus.serve(subject, queue, handler),
      flush: () => bus.flush(),
      close: () => bus.close(),
    };
  }

  /** Resolves when the cluster is idle, or only waits for its clock. */
  async settle(): Promise<void> {
    let seen = this.moves;
    let movedAt = this.options.now();
    for (let quiet = 0, turns = 0; quiet < QUIET_TURNS; turns++) {
      await nextTurn();
      if (this.moves !== seen) {
        seen = this.moves;
        movedAt = this.options.now();
        quiet = turns = 0;
      } else if ((this.underWay === 0 && this.options.isIdle()) || this.stalledAt === seen) {
        quiet++;
      } else {
        quiet = 0;
        if (turns > STALLED_TURNS && this.options.now() - movedAt > STALLED_MS) this.stalledAt = seen;
      }
    }
  }

  /** As `settle`, and also waits until the HTTPS clients in this process have reacted. Work that they do elsewhere is not seen. */
  async settleWithClients(): Promise<void> {
    const deadline = this.options.now() + CLIENT_LIMIT_MS;
    let seen: number;
    do {
      await this.settle();
      seen = this.moves + this.requests;
      for (let turn = 0; turn < CLIENT_TURNS; turn++) await nextTurn();
    } while (this.moves + this.requests !== seen && this.options.now() < deadline);
  }

  private async during<T>(work: Promise<T>): Promise<T> {
    this.underWay++;
    this.moves++;
    try {
      return await work;
    } finally {
      this.underWay--;
      this.moves++;
    }
  }
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
