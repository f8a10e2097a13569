import { type etcdserverpb } from '#protocols/etcd';
import { type StoreEvent, type WatchBatch } from '../src/key-value-store';
import { fromEvent, revisionOf } from './responses';

/**
 * Converts the responses of one watch to batches, one per revision. A response may contain several
 * revisions, and a revision may be split over several responses (`fragment`). Its events are held until all of them
 * have arrived.
 */
export class WatchAssembler {
  private held: StoreEvent[] = [];

  /**
   * @param next the first revision not yet delivered; 0: the one after `past`
   * @param past the highest known revision when `watch` was called
   */
  constructor(
    private next: number,
    private readonly past = 0,
  ) {}

  /** The first revision not yet delivered; 0: unknown until the watch is created. */
  get nextRevision(): number {
    return this.next;
  }

  /**
   * The watch was created and sees every change after the response's revision. That revision may be lower than the
   * client's: etcd notifies watchers before it increments its own revision, and members may lag behind each other.
   */
  created(response: etcdserverpb.WatchResponse): void {
    // The stream before may have ended within a revision, which the server sends again.
    this.held = [];
    if (this.next === 0) this.next = Math.max(this.past, revisionOf(response)) + 1;
  }

  *add(response: etcdserverpb.WatchResponse): Generator<WatchBatch> {
    for (const raw of response.events) {
      const event = fromEvent(raw);
      if (event.kv.modRevision < this.next) continue;
      if (this.held.length > 0 && this.held[0]!.kv.modRevision !== event.kv.modRevision) yield this.release();
      this.held.push(event);
    }
    if (response.fragment) return;
    if (this.held.length > 0) yield this.release();
    // A response without events reports the watch's progress.
    else if (response.events.length === 0) this.next = Math.max(this.next, revisionOf(response) + 1);
  }

  private release(): WatchBatch {
    const events = this.held;
    this.held = [];
    const revision = events[0]!.kv.modRevision;
    this.next = revision + 1;
    return { revision, events };
  }
}
