import { type Clock, systemClock } from './clock';

/** Bounds the cost of a read, however many callers there are: they share a running read, and its result or error for `keepMs`. */
export class SharedRead<Result> {
  private current: { readonly result: Promise<Result>; expiresAt: number } | undefined;

  constructor(
    private readonly keepMs: number,
    private readonly read: () => Promise<Result>,
    private readonly clock: Clock = systemClock,
  ) {}

  get(): Promise<Result> {
    if (this.current !== undefined && this.clock.monotonic() < this.current.expiresAt) return this.current.result;
    const result: Promise<Result> = this.read().finally(() => {
      if (this.current?.result === result) this.current.expiresAt = this.clock.monotonic() + this.keepMs;
    });
    this.current = { result, expiresAt: Infinity };
    return result;
  }

  /** The next caller sees all that has changed so far. */
  expire(): void {
    this.current = undefined;
  }
}
