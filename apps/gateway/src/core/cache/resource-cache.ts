import BTree from 'sorted-btree';
import { binarySearch, compareText } from '#machinery';
import { prefixEnd } from './keys';
import { type UnreadableValue } from './stored-value';
import { type SimilarObjects, type VersionedObject } from './versioned-object';

/** A change of one object. */
export interface CacheEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly revision: number;
  /** The new state; for `DELETED` the last state at the deletion's revision. */
  readonly object: VersionedObject;
  /** The previous state, for watchers with selectors. */
  readonly previous: VersionedObject | undefined;
}

export interface CacheLimits {
  /** Events kept for watchers that start in the past. */
  readonly events: number;
  /** Total size of the objects in these events. */
  readonly bytes: number;
}

/**
 * Receives the events of a cache in batches, in revision order and synchronously. If it throws, other subscribers are not affected.
 * It gets no more events then until a call of `onReset` has succeeded.
 */
export interface CacheSubscriber {
  onEvents(events: readonly CacheEvent[]): void;
  /** Events were lost: the store compacted them, or this subscriber threw. Start over from the cache's current contents. */
  onReset(): void;
}

/**
 * The latest events of a resource stay even after the store was compacted. Watches of resources that rarely change can then resume after a
 * long time. Same number as upstream.
 */
const LASTING_EVENTS = 100;

export type ObjectTree = BTree<string, VersionedObject>;

/** The first `limit` objects whose key starts with `prefix`, from `from` on. */
export function objectsIn(tree: ObjectTree, prefix: string, from: string, limit = Infinity): VersionedObject[] {
  const objects: VersionedObject[] = [];
  // Admission searches kinds of which most clusters have no objects, for each new pod.
  if (tree.size === 0) return objects;
  // An iterator of the tree takes several times longer.
  tree.forRange(from, prefixEnd(prefix), false, (_key, object) =>
    objects.push(object) === limit ? { break: limit } : undefined,
  );
  return objects;
}

/** The current objects of one resource in key order, its latest events, and its subscribers. */
export class ResourceCache {
  private tree: ObjectTree = new BTree<string, VersionedObject>(undefined, compareText);
  /** The same objects. A search in the tree compares a dozen keys with a long common prefix, and a write needs several searches. */
  private readonly byKey = new Map<string, VersionedObject>();
  private changeCount = 0;
  private events: CacheEvent[] = [];
  private eventBytes = 0;
  private latest: VersionedObject | undefined;
  private readonly subscribers = new Set<CacheSubscriber>();
  /** Subscribers that have thrown, and must start over. */
  private readonly failed = new Set<CacheSubscriber>();
  /** Objects that are stored, but that cannot be decrypted. They are not in the cache. */
  readonly unreadable = new Map<string, UnreadableValue>();
  /** Every event with a greater revision is in `events`. */
  private completeAfter: number;

  constructor(
    /** `/registry/<group|core>/<resource>/`. */
    readonly prefix: string,
    revision: number,
    private readonly limits: CacheLimits,
    /** Called when a subscriber throws. The owner must call `resetFailed` later. */
    private readonly onSubscriberError: (error: unknown) => void,
  ) {
    this.completeAfter = revision;
  }

  get(key: string): VersionedObject | undefined {
    return this.byKey.get(key);
  }

  /** Grows with each change of the contents, before subscribers are told. */
  get changes(): number {
    return this.changeCount;
  }

  /** Objects with which the next version of a key can share memory. */
  similarTo(key: string): SimilarObjects {
    return { previous: this.byKey.get(key)?.object, sibling: this.latest?.object };
  }

  get size(): number {
    return this.tree.size;
  }

  /** The first `limit` objects whose key starts with `prefix`, from `from` on. */
  range(prefix: string, from = prefix, limit = Infinity): VersionedObject[] {
    return objectsIn(this.tree, prefix, from, limit);
  }

  /** A cheap copy of the current tree, with which it shares its structure. */
  snapshot(): ObjectTree {
    return this.tree.clone();
  }

  /** The oldest revision that a watcher can start from. */
  get oldestRevision(): number {
    return this.completeAfter;
  }

  /** All events after a revision; undefined if some are no longer kept. */
  eventsAfter(revision: number): readonly CacheEvent[] | undefined {
    if (revision < this.completeAfter) return undefined;
    return this.events.slice(binarySearch(this.events, (event) => event.revision > revision));
  }

  subscribe(subscriber: CacheSubscriber): () => void {
    this.subscribers.add(subscriber);
    return () => {
      this.subscribers.delete(subscriber);
      this.failed.delete(subscriber);
    };
  }

  get subscriberCount(): number {
    return this.subscribers.size;
  }

  /** Stores a change. Call `publish` with the returned events after the whole batch has been stored. */
  put(object: VersionedObject): CacheEvent {
    const previous = this.byKey.get(object.key);
    this.byKey.set(object.key, object);
    this.tree.set(object.key, object);
    this.changeCount++;
    this.latest = object;
    this.unreadable.delete(object.key);
    return { type: previous === undefined ? 'ADDED' : 'MODIFIED', revision: object.revision, object, previous };
  }

  /** Watchers see nothing of it. */
  putUnreadable(value: UnreadableValue): void {
    this.delete(value.key);
    this.unreadable.set(value.key, value);
  }

  remove(key: string, revision: number): CacheEvent | undefined {
    this.unreadable.delete(key);
    const previous = this.byKey.get(key);
    if (previous === undefined) return undefined;
    this.delete(key);
    if (this.latest === previous) this.latest = undefined;
    return { type: 'DELETED', revision, object: previous.at(revision), previous };
  }

  private delete(key: string): void {
    this.byKey.delete(key);
    this.tree.delete(key);
    this.changeCount++;
  }

  publish(events: readonly CacheEvent[]): void {
    for (const event of events) {
      this.events.push(event);
      this.eventBytes += event.object.value.byteLength;
    }
    this.trim();
    for (const subscriber of this.subscribers) {
      if (this.failed.has(subscriber)) continue;
      try {
        subscriber.onEvents(events);
      } catch (error) {
        this.fail(subscriber, error);
      }
    }
  }

  /** Empties the cache at a revision. Call `put` for each object and then `announceReset`. */
  clear(revision: number): void {
    this.tree = new BTree<string, VersionedObject>(undefined, compareText);
    this.byKey.clear();
    this.changeCount++;
    this.events = [];
    this.eventBytes = 0;
    this.unreadable.clear();
    this.completeAfter = revision;
  }

  announceReset(): void {
    this.reset(this.subscribers);
  }

  get hasFailedSubscribers(): boolean {
    return this.failed.size > 0;
  }

  /** Lets the subscribers that have thrown start over. */
  resetFailed(): void {
    this.reset(this.failed);
  }

  private reset(subscribers: ReadonlySet<CacheSubscriber>): void {
    for (const subscriber of [...subscribers]) {
      this.failed.delete(subscriber);
      try {
        subscriber.onReset();
      } catch (error) {
        this.fail(subscriber, error);
      }
    }
  }

  private fail(subscriber: CacheSubscriber, error: unknown): void {
    if (this.subscribers.has(subscriber)) this.failed.add(subscriber);
    this.onSubscriberError(error);
  }

  /** Drops events up to a revision, except for the latest ones. */
  forget(revision: number): void {
    const old = this.events.length - LASTING_EVENTS;
    let count = 0;
    while (count < old && (this.events[count]?.revision ?? Infinity) <= revision) count++;
    this.drop(count);
  }

  private trim(): void {
    const { events, bytes } = this.limits;
    // Trims in larger steps, since each trim moves the rest of the array.
    if (this.events.length <= events * 1.25 && this.eventBytes <= bytes * 1.25) return;
    let [count, left] = [0, this.eventBytes];
    while (count < this.events.length && (this.events.length - count > events || left > bytes)) {
      left -= this.events[count++]?.object.value.byteLength ?? 0;
    }
    this.drop(count);
  }

  /** Drops the oldest events. */
  private drop(count: number): void {
    for (const event of this.events.splice(0, count)) {
      this.eventBytes -= event.object.value.byteLength;
      this.completeAfter = event.revision;
    }
  }
}
