import { type Clock, type Timer } from '#machinery';
import { type WorkQueueMetrics } from './work-queue-metrics';

export interface WorkQueueOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly metrics?: WorkQueueMetrics;
  /** Delay of the first retry, which doubles with each further one. Default 5 ms, as upstream. */
  readonly baseDelayMs?: number;
  /** Default one minute. With upstream's 1000 s, users would wait long after the cause of the failure is fixed. */
  readonly maxDelayMs?: number;
}

/** A call of `take` that waits for a key. */
interface Taker {
  readonly resolve: (key: string | undefined) => void;
  readonly signal: AbortSignal | undefined;
}

/**
 * A queue of keys with client-go's semantics: a key is queued at most once; a key that is added while it is being processed is queued again
 * when `done` is called for it; keys are processed in the order in which they were added. There is at most one entry and one timer per key,
 * so the number of objects bounds the queue.
 */
export class WorkQueue {
  private readonly waiting: string[] = [];
  private head = 0;
  /** When each key was added. These keys are queued, or being processed and to be queued again. */
  private readonly dirty = new Map<string, number>();
  private readonly inWork = new Map<string, number>();
  private readonly delayed = new Map<string, { readonly due: number; readonly timer: Timer }>();
  private readonly failures = new Map<string, number>();
  private takers: Taker[] = [];
  /** Signals that have a listener of this queue. Adding one for each `take` would cost more than many reconciliations. */
  private readonly signals = new WeakSet<AbortSignal>();
  private closed = false;

  constructor(private readonly options: WorkQueueOptions) {
    const { clock, metrics } = options;
    metrics?.working(() => [...this.inWork.values()].map((started) => clock.monotonic() - started));
  }

  /** Number of queued keys. */
  get length(): number {
    return this.waiting.length - this.head;
  }

  /** Whether no key is queued or being processed. Delayed keys do not count. */
  get idle(): boolean {
    return this.dirty.size === 0 && this.inWork.size === 0;
  }

  add(key: string): void {
    if (this.closed || this.dirty.has(key)) return;
    this.dirty.set(key, this.options.clock.monotonic());
    this.options.metrics?.added();
    if (!this.inWork.has(key)) this.enqueue(key);
  }

  /** Adds the key after a delay. If there are several, the earliest applies. */
  addAfter(key: string, milliseconds: number): void {
    if (milliseconds <= 0) return this.add(key);
    if (this.closed) return;
    const due = this.options.clock.monotonic() + milliseconds;
    const pending = this.delayed.get(key);
    if (pending !== undefined) {
      if (pending.due <= due) return;
      pending.timer.cancel();
    }
    const timer = this.options.clock.setTimer(milliseconds, () => {
      this.delayed.delete(key);
      this.add(key);
    });
    this.delayed.set(key, { due, timer });
  }

  /** Cancels `addAfter`. */
  cancelDelay(key: string): void {
    this.delayed.get(key)?.timer.cancel();
    this.delayed.delete(key);
  }

  /** Adds the key after a delay that doubles with every call until `forget`. Jitter spreads keys that failed together. */
  addRateLimited(key: string): void {
    const failures = this.failures.get(key) ?? 0;
    this.failures.set(key, failures + 1);
    this.options.metrics?.retried();
    const { baseDelayMs = 5, maxDelayMs = 60_000, random } = this.options;
    const delay = Math.min(maxDelayMs, baseDelayMs * 2 ** Math.min(failures, 30));
    this.addAfter(key, delay * (0.5 + random() / 2));
  }

  /** Resets the key's delay after a success. */
  forget(key: string): void {
    this.failures.delete(key);
  }

  /** Number of consecutive failures of the key. */
  failuresOf(key: string): number {
    return this.failures.get(key) ?? 0;
  }

  /** Takes the next key; call `done` when it has been processed. Undefined once the queue is closed or the signal aborts. */
  take(signal?: AbortSignal): Promise<string | undefined> {
    if (this.closed || signal?.aborted === true) return Promise.resolve(undefined);
    if (this.length > 0) return Promise.resolve(this.begin());
    if (signal !== undefined && !this.signals.has(signal)) {
      this.signals.add(signal);
      signal.addEventListener('abort', () => this.release(signal), { once: true });
    }
    return new Promise((resolve) => this.takers.push({ resolve, signal }));
  }

  /** The key has been processed, successfully or not. */
  done(key: string): void {
    const started = this.inWork.get(key);
    if (started === undefined) return;
    this.inWork.delete(key);
    this.options.metrics?.finished(this.options.clock.monotonic() - started);
    if (this.dirty.has(key) && !this.closed) this.enqueue(key);
  }

  /** Drops everything and cancels every timer. */
  close(): void {
    this.closed = true;
    for (const { timer } of this.delayed.values()) timer.cancel();
    this.delayed.clear();
    this.dirty.clear();
    this.waiting.length = this.head = 0;
    for (const { resolve } of this.takers.splice(0)) resolve(undefined);
  }

  /** Ends the calls of `take` that wait with this signal. */
  private release(signal: AbortSignal): void {
    for (const taker of this.takers) if (taker.signal === signal) taker.resolve(undefined);
    this.takers = this.takers.filter((taker) => taker.signal !== signal);
  }

  private enqueue(key: string): void {
    this.waiting.push(key);
    this.options.metrics?.depth(this.length);
    this.takers.shift()?.resolve(this.begin());
  }

  private begin(): string {
    const key = this.waiting[this.head++]!;
    if (this.head > 1024 && this.head * 2 > this.waiting.length) {
      this.waiting.splice(0, this.head);
      this.head = 0;
    }
    const now = this.options.clock.monotonic();
    this.options.metrics?.started(now - (this.dirty.get(key) ?? now));
    this.options.metrics?.depth(this.length);
    this.dirty.delete(key);
    this.inWork.set(key, now);
    return key;
  }
}
