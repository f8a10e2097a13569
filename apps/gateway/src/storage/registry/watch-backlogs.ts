import { getOrCreate } from '#machinery';
import { type CacheEvent } from '../../core/cache/resource-cache';

/** What a reference to an event costs in a queue. */
const referenceBytes = 16;

export interface BacklogOwner {
  /** Its backlog has been dropped, so the watch must end. */
  terminate(): void;
}

interface Backlog {
  readonly batches: (readonly CacheEvent[])[];
  bytes: number;
}

/**
 * The events that watchers have yet to send. An event counts once towards the limit, however many watchers wait for it, because they
 * share its memory. Beyond the limit, the watchers that are furthest behind are terminated.
 */
export class WatchBacklogs {
  private readonly backlogs = new Map<BacklogOwner, Backlog>();
  private readonly references = new Map<CacheEvent, number>();
  private totalBytes = 0;

  constructor(private readonly maximumBytes = 256 * 1024 * 1024) {}

  bytesOf(owner: BacklogOwner): number {
    return this.backlogs.get(owner)?.bytes ?? 0;
  }

  push(owner: BacklogOwner, batch: readonly CacheEvent[]): void {
    if (batch.length === 0) return;
    const backlog = getOrCreate(this.backlogs, owner, () => ({ batches: [], bytes: 0 }));
    backlog.batches.push(batch);
    this.count(backlog, batch, 1);
    while (this.totalBytes > this.maximumBytes) {
      const [slowest] = [...this.backlogs].reduce((a, b) => (b[1].bytes > a[1].bytes ? b : a));
      this.release(slowest);
      slowest.terminate();
    }
  }

  /** The oldest batches. They count until `release` removes them. */
  peek(owner: BacklogOwner, batches: number): (readonly CacheEvent[])[] {
    return this.backlogs.get(owner)?.batches.slice(0, batches) ?? [];
  }

  /** Removes the oldest batches, by default all. */
  release(owner: BacklogOwner, batches = Infinity): void {
    const backlog = this.backlogs.get(owner);
    if (backlog === undefined) return;
    for (const batch of backlog.batches.splice(0, batches)) this.count(backlog, batch, -1);
    if (backlog.batches.length === 0) this.backlogs.delete(owner);
  }

  private count(backlog: Backlog, batch: readonly CacheEvent[], change: 1 | -1): void {
    for (const event of batch) {
      const bytes = event.object.value.byteLength;
      const before = this.references.get(event) ?? 0;
      const after = before + change;
      if (after === 0) this.references.delete(event);
      else this.references.set(event, after);
      backlog.bytes += change * bytes;
      this.totalBytes += change * (referenceBytes + (before === 0 || after === 0 ? bytes : 0));
    }
  }
}
