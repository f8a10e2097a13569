import { Injectable } from '@nestjs/common';

/**
 * Concurrent requests per sender. Twice the largest burst of any component: a controller creates up to 500 pods at
 * once.
 */
const maximumRequests = 1000;

/** Counts the requests that are being served, by sender. */
@Injectable()
export class Senders {
  private readonly pending = new Map<string, number>();
  private readonly waiting = new Set<() => void>();

  /** @returns false if the sender has too many requests; then there is nothing to `leave` */
  enter(sender: string): boolean {
    const count = this.pending.get(sender) ?? 0;
    if (count >= maximumRequests) return false;
    this.pending.set(sender, count + 1);
    return true;
  }

  leave(sender: string): void {
    const count = this.pending.get(sender) ?? 0;
    if (count > 1) this.pending.set(sender, count - 1);
    else this.pending.delete(sender);
    if (this.pending.size > 0) return;
    for (const resolve of this.waiting) resolve();
    this.waiting.clear();
  }

  /** Resolves when all requests that have arrived are served. */
  async idle(): Promise<void> {
    if (this.pending.size > 0) await new Promise<void>((resolve) => this.waiting.add(resolve));
  }
}
