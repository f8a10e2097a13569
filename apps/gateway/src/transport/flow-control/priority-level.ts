import { type Histogram } from 'prom-client';
import { type PriorityLevelConfiguration } from '#api';
import { type Clock, type DeepReadonly, type Timer } from '#machinery';
import { type Flow } from './classification';
import { FairQueues, type QueueOptions, type Waiting } from './fair-queues';
import { RetryAfter } from './retry-after';
import { type Seats } from './seats';

/** Whether a request may run or is rejected. */
export type Turn =
  | { readonly type: 'executing'; end(): void }
  | { readonly type: 'rejected'; readonly reason: Reason; readonly retryAfterSeconds: number };

type Reason = 'queue-full' | 'concurrency-limit' | 'time-out' | 'cancelled';

interface Pending {
  readonly flow: Flow;
  readonly seats: number;
  readonly isHeavy: boolean;
  readonly settle: (turn: Turn) => void;
}

/** A quarter of the timeout of requests, as upstream. */
const MAX_WAIT_MS = 15_000;

const defaults: QueueOptions = { queues: 64, handSize: 8, queueLengthLimit: 50 };

/** Runs the requests of one PriorityLevelConfiguration. */
export class PriorityLevel {
  executing = 0;
  readonly name: string;
  uid = '';
  private queues: FairQueues<Pending> | undefined;
  private queueOptions = '';
  /** Undefined if requests do not wait. */
  private handSize: number | undefined;
  private readonly retryAfter = new RetryAfter();
  private readonly heavy: (() => void)[] = [];

  constructor(
    object: DeepReadonly<PriorityLevelConfiguration>,
    private readonly seats: Seats,
    private readonly clock: Clock,
    private readonly waited: Histogram<'priority_level' | 'flow_schema' | 'execute'>,
  ) {
    this.name = object.metadata?.name ?? '';
    this.configure(object);
  }

  /** Number of waiting requests. */
  get waiting(): number {
    return this.queues?.length ?? 0;
  }

  configure({ metadata, spec }: DeepReadonly<PriorityLevelConfiguration>): void {
    this.uid = metadata?.uid ?? '';
    const { type, queuing } = spec?.limited?.limitResponse ?? {};
    const options = type === 'Queue' ? { ...defaults, ...queuing } : undefined;
    this.handSize = options?.handSize;
    const text = JSON.stringify(options) ?? '';
    if (text === this.queueOptions) return;
    this.queueOptions = text;
    const former = this.queues?.drain() ?? [];
    this.queues = options && new FairQueues(options);
    for (const pending of former) this.enqueue(pending);
  }

  /** The most seats that a request may take, as upstream. @param nominal the level's share of all seats */
  maximumSeats(nominal: number): number {
    if (this.handSize === undefined) return Infinity;
    return Math.max(1, Math.min(Math.ceil(nominal * 0.15), Math.floor(nominal / this.handSize)));
  }

  /**
   * Does not return a promise if the request may run at once.
   * @param client its `signal` is only read if the request has to wait, since creating it takes time
   * @param isHeavy whether the request keeps the thread busy
   */
  enter(
    flow: Flow,
    seats: number,
    client: { readonly signal: AbortSignal },
    isHeavy = seats > 1,
  ): Turn | Promise<Turn> {
    if (this.waiting === 0 && this.seats.take(this.name, seats)) {
      const turn = this.execute(seats);
      return isHeavy ? this.afterOthers(turn) : turn;
    }
    if (this.queues === undefined) return this.reject('concurrency-limit');
    return this.wait(flow, seats, client.signal, isHeavy);
  }

  /** Starts waiting requests as long as there are free seats. */
  startWaiting(): void {
    for (let next = this.queues?.peek(); next !== undefined; next = this.queues?.peek()) {
      if (!this.seats.take(this.name, next.seats)) return;
      this.queues?.start(next);
      const turn = this.execute(next.seats, next);
      const { settle, isHeavy } = next.value;
      if (isHeavy) void this.afterOthers(turn).then(settle);
      else settle(turn);
    }
  }

  private wait(flow: Flow, seats: number, signal: AbortSignal, isHeavy: boolean): Promise<Turn> {
    return new Promise((resolve) => {
      const sinceMs = this.clock.monotonic();
      const settle = (turn: Turn): void => {
        timer.cancel();
        signal.removeEventListener('abort', cancel);
        const labels = { priority_level: this.name, flow_schema: flow.schema.name };
        const waitedMs = this.clock.monotonic() - sinceMs;
        this.waited.observe({ ...labels, execute: String(turn.type === 'executing') }, waitedMs / 1000);
        resolve(turn);
      };
      const pending: Pending = { flow, seats, isHeavy, settle };
      const leave = (reason: Reason): void => {
        if (this.queues?.remove(pending) === true) settle(this.reject(reason));
      };
      const cancel = (): void => leave('cancelled');
      const timer: Timer = this.clock.setTimer(MAX_WAIT_MS, () => leave('time-out'));
      signal.addEventListener('abort', cancel, { once: true });
      this.enqueue(pending);
    });
  }

  private enqueue(pending: Pending): void {
    const { flow, seats } = pending;
    const queued = this.queues?.enqueue(`${flow.schema.name}\0${flow.distinguisher}`, pending, seats);
    if (queued === undefined) pending.settle(this.reject('queue-full'));
  }

  private execute(seats: number, waiting?: Waiting<Pending>): Turn {
    const startMs = this.clock.monotonic();
    const { queues } = this;
    this.executing++;
    return {
      type: 'executing',
      end: () => {
        this.executing--;
        this.seats.release(this.name, seats);
        if (waiting !== undefined) queues?.finish(waiting, this.clock.monotonic() - startMs);
      },
    };
  }

  /**
   * Starts large requests one at a time, each in a turn of the event loop of its own. They keep the thread busy, and small requests
   * would otherwise have to wait for all of them.
   */
  private afterOthers(turn: Turn): Promise<Turn> {
    return new Promise((resolve) => {
      this.heavy.push(() => resolve(turn));
      if (this.heavy.length === 1) setImmediate(() => this.startHeavy());
    });
  }

  private startHeavy(): void {
    this.heavy.shift()?.();
    if (this.heavy.length > 0) setImmediate(() => this.startHeavy());
  }

  private reject(reason: Reason): Turn {
    return { type: 'rejected', reason, retryAfterSeconds: this.retryAfter.next(this.clock.now()) };
  }
}
