import { createHash } from 'node:crypto';
import { type Clock, tooManyRequests } from '#machinery';

/** What a review depends on: JSON. Only its hash is kept. */
type Question = string | object;

interface Entry<Result> {
  readonly response: Promise<Result>;
  /** By the monotonic clock; `Infinity` until there is a response. */
  expiresAt: number;
}

export interface ReviewCacheOptions<Result> {
  readonly clock: Clock;
  readonly lifetimeMs: (response: Result) => number;
  /** How many responses are kept. The least recently used ones are dropped first. */
  readonly maxEntries: number;
  readonly maxPending: number;
}

/** Keeps responses of the API for a while. Callers with the same question share one request. Errors are not kept. */
export class ReviewCache<Result> {
  private readonly entries = new Map<string, Entry<Result>>();
  private pending = 0;

  constructor(private readonly options: ReviewCacheOptions<Result>) {}

  /** Rejects with the error of `ask`, or with TooManyRequests if too many questions are pending. */
  async get(question: Question, ask: () => Promise<Result>): Promise<Result> {
    const { clock, maxEntries, maxPending } = this.options;
    const key = createHash('sha256').update(JSON.stringify(question)).digest('base64');
    let entry = this.entries.get(key);
    if (entry === undefined || entry.expiresAt <= clock.monotonic()) {
      if (this.pending >= maxPending) throw tooManyRequests('Too many requests, please try again later.', 1);
      entry = this.ask(key, ask);
    }
    // The map is in the order of the last use.
    this.entries.delete(key);
    this.entries.set(key, entry);
    const [oldest] = this.entries.keys();
    if (this.entries.size > maxEntries && oldest !== undefined) this.entries.delete(oldest);
    return entry.response;
  }

  private ask(key: string, ask: () => Promise<Result>): Entry<Result> {
    const { clock, lifetimeMs } = this.options;
    this.pending++;
    const entry: Entry<Result> = { response: ask(), expiresAt: Infinity };
    entry.response
      .then(
        (response) => (entry.expiresAt = clock.monotonic() + lifetimeMs(response)),
        () => this.entries.get(key) === entry && this.entries.delete(key),
      )
      .finally(() => this.pending--);
    return entry;
  }
}
