import { Inject, Injectable } from '@nestjs/common';
import { ApiError, timeout } from '#machinery';
import { type KeyValueStore } from '#store';
import { CacheFeed } from '../../core/cache/cache-feed';
import { STORE } from '../../core/tokens';
import { guard } from '../object-storage';

/** Time for which a read waits for the cache before it reads the store. */
const cacheWaitMs = 3000;

/** Makes reads from the cache linearizable: gets the store's revision, then waits until the cache has reached it. */
@Injectable()
export class Freshness {
  /** Settles when the last request to the store has been served. */
  private current: Promise<unknown> = Promise.resolve();
  private next: Promise<number> | undefined;

  constructor(
    @Inject(STORE) private readonly store: KeyValueStore,
    private readonly feed: CacheFeed,
  ) {}

  /**
   * Resolves to a revision that the store had reached after this call began. There is one request to the store at a time, and all
   * calls that arrive meanwhile share the next one.
   */
  readIndex(): Promise<number> {
    this.next ??= this.current.then(() => {
      this.next = undefined;
      const response = guard(this.store.range({ key: '/registry/', limit: 1, countOnly: true }));
      this.current = response.catch(() => undefined);
      return response.then(({ revision }) => revision);
    });
    return this.next;
  }

  /** @returns the revision to read at, and whether the cache has reached it; otherwise the caller reads the store */
  async latest(): Promise<{ revision: number; inCache: boolean }> {
    const revision = await this.readIndex();
    return { revision, inCache: await this.feed.waitFor(revision, cacheWaitMs) };
  }

  /** Waits until the cache has reached a revision that a client has seen. @throws Timeout */
  async atLeast(revision: number): Promise<void> {
    if (revision <= this.feed.revision) return;
    if (await this.feed.waitFor(revision, cacheWaitMs)) return;
    const message = `Too large resource version: ${revision}, current: ${this.feed.revision}`;
    const causes = [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }];
    throw new ApiError({ ...timeout(message).status, details: { causes, retryAfterSeconds: 1 } });
  }
}
