import { type Clock, getOrCreate } from '#machinery';

/** After this time expectations count as satisfied, as upstream. */
const ttlMs = 300_000;

interface Expectation {
  revision: number;
  readonly deleting: Set<string>;
  since: number;
}

/** The current state of the cache that holds the written objects. */
export interface CacheView {
  /** The store revision that the cache has reached. */
  readonly revision: number;
  /** Whether the cache shows the object as deleted or being deleted. Not needed without `deleting`. */
  isGone?(uid: string): boolean;
}

/**
 * Remembers a reconciler's recent writes for a key, so that it does not repeat them while its cache is still out of date. Upstream's
 * expectations count events; these compare revisions and UIDs with the cache, so that a lost or repeated event does no harm.
 */
export class Expectations {
  private readonly byKey = new Map<string, Expectation>();

  constructor(private readonly clock: Clock) {}

  /** An object was written. @param resourceVersion from the API's response */
  wrote(key: string, resourceVersion: string | undefined): void {
    const expectation = this.of(key);
    expectation.revision = Math.max(expectation.revision, Number(resourceVersion ?? 0));
  }

  /** An object is about to be deleted. Call this before the request, because the event may arrive before the response. */
  deleting(key: string, uid: string): void {
    this.of(key).deleting.add(uid);
  }

  /** The deletion failed. */
  notDeleting(key: string, uid: string): void {
    this.byKey.get(key)?.deleting.delete(uid);
  }

  /** Whether the cache shows all writes for the key. Also true after the time limit. */
  satisfied(key: string, cache: CacheView): boolean {
    const expectation = this.byKey.get(key);
    if (expectation === undefined) return true;
    for (const uid of expectation.deleting) if (cache.isGone?.(uid)) expectation.deleting.delete(uid);
    const isSatisfied = expectation.revision <= cache.revision && expectation.deleting.size === 0;
    if (!isSatisfied && this.clock.monotonic() - expectation.since < ttlMs) return false;
    this.byKey.delete(key);
    return true;
  }

  /** Drops the expectations of a deleted object. */
  forget(key: string): void {
    this.byKey.delete(key);
  }

  private of(key: string): Expectation {
    return getOrCreate(this.byKey, key, () => ({ revision: 0, deleting: new Set(), since: this.clock.monotonic() }));
  }
}
