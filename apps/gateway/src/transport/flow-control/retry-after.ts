const MAX_SECONDS = 32;

/** How long rejected clients should wait: longer while many requests are rejected, as upstream. */
export class RetryAfter {
  private seconds = 1;
  private since = 0;
  private rejected = 0;

  /** Counts a rejected request. @returns seconds */
  next(nowMs: number): number {
    const elapsed = (nowMs - this.since) / 1000;
    if (elapsed >= this.seconds) {
      const perSecond = this.rejected / Math.max(elapsed, 1);
      if (perSecond >= 3) this.seconds = Math.min(this.seconds * 2, MAX_SECONDS);
      else if (perSecond < 1) this.seconds = Math.max(this.seconds - 1, 1);
      this.since = nowMs;
      this.rejected = 0;
    }
    this.rejected++;
    return this.seconds;
  }
}
