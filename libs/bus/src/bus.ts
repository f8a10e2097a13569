import { type DeepReadonly, type JsonValue } from '#machinery';

/**
 * Plain JSON. In process, every subscriber gets the same frozen object; over NATS it is encoded. Senders must not modify a payload after
 * publishing it.
 */
export type Payload = DeepReadonly<JsonValue> | object;

export interface RequestOptions {
  /** Time until the request rejects with `timeout`. */
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
  /**
   * The request may be handled twice. Responses larger than a message are then asked for again, in parts; otherwise they are an error.
   * Default false.
   */
  readonly isRepeatable?: boolean;
}

export interface SubscribeOptions {
  /** How many messages may wait for a slow handler. Additional ones are dropped, and `onGap` is called once. */
  readonly queueLimit?: number;
  /** Called when messages may have been lost, by an overflow or a reconnect. The subscriber must request a replay. */
  readonly onGap?: () => void;
}

export interface Message {
  readonly subject: string;
  readonly payload: Payload;
}

export interface BusSubscription {
  close(): void;
}

/** The messages of one connection since it was opened. Requests and responses count too. */
export interface BusTraffic {
  readonly sent: number;
  readonly received: number;
  /** The ID of the NATS server that has the connection. */
  readonly brokerId?: string;
}

export type BusErrorCode = 'no-responders' | 'timeout' | 'disconnected' | 'closed' | 'too-large' | 'remote';

export class BusError extends Error {
  override readonly name = 'BusError';

  constructor(
    readonly code: BusErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/**
 * Requests and events between components. Subjects are dot-separated tokens; subscriptions may use `*` (one token) and a trailing `>` (the
 * rest), as in NATS.
 *
 * Delivery is at most once: a message may be lost, and over NATS also delayed or repeated. Messages of one publisher on one subject are never
 * reordered. Consumers that need reliable delivery use revisions (see `EventMessage`).
 * Handlers may throw or reject: the error is logged (`subscribe`) or sent to the caller (`serve`).
 */
export interface Bus {
  publish(subject: string, payload: Payload): void;
  /** False if a message on the subject would reach nobody, so that it need not be built. Absent: the bus cannot tell. */
  hasSubscribers?(subject: string): boolean;
  /** Handlers of one subscription are called in order, one at a time. */
  subscribe(
    subject: string,
    handler: (message: Message) => void | Promise<void>,
    options?: SubscribeOptions,
  ): BusSubscription;
  /** Rejects with `BusError`. If the handler rejects, the code is `remote` and the message is the handler's. */
  request(subject: string, payload: Payload, options: RequestOptions): Promise<Payload>;
  /**
   * Serves requests, concurrently. Servers with the same queue name share the requests. Requests that were sent to this server before
   * `close` are still handled; they have all arrived when a subsequent `flush` resolves.
   */
  serve(subject: string, queue: string, handler: (message: Message) => Promise<Payload>): BusSubscription;
  /** A bus in memory counts as its gateway would: it receives the requests, and sends the responses and events. Absent: nothing is counted. */
  readTraffic?(): BusTraffic;
  /** Resolves when all messages published before have left this process, or were dropped with a lost connection. */
  flush(): Promise<void>;
  close(): Promise<void>;
}
