import { Inject, Injectable } from '@nestjs/common';
import { ApiError, badRequest, expired, notFound } from '#machinery';
import { type KeyValueStore, type RangeRequest, StoreError } from '#store';
import { CacheFeed } from '../../core/cache/cache-feed';
import { prefixEnd } from '../../core/cache/keys';
import { type ObjectTree, objectsIn } from '../../core/cache/resource-cache';
import { decodeValue, UnreadableValue } from '../../core/cache/stored-value';
import { type VersionedObject } from '../../core/cache/versioned-object';
import { type ListMetadata } from '../../core/request/api-result';
import { type ListOptions, parseRevision } from '../../core/request/options';
import { type ServedResource } from '../../core/resources/served-resource';
import { STORE } from '../../core/tokens';
import { guard } from '../object-storage';
import { decodeContinue, encodeContinue } from './continue-token';
import { Freshness } from './freshness';
import { type Selection, parseSelection } from './selection';

/** The most keys in one request to the store. Enough for the usual page of 500 objects, and the next one. */
const storePage = 512;
/** Number of snapshots kept for paged lists, so that later pages need not be read from the store. */
const snapshotLimit = 16;

/** Where a page of a list ends. */
interface PageLimit {
  /** 0: any number of objects. */
  readonly count: number;
  readonly bytes: number;
}

export interface ListPage {
  readonly metadata: ListMetadata;
  readonly items: VersionedObject[];
}

/** GET and LIST with upstream's semantics of resourceVersion, resourceVersionMatch, limit and continue. */
@Injectable()
export class Reader {
  private readonly snapshots = new Map<string, { readonly revision: number; readonly objects: ObjectTree }>();
  private forgottenBefore = 0;

  constructor(
    @Inject(STORE) private readonly store: KeyValueStore,
    private readonly freshness: Freshness,
    private readonly feed: CacheFeed,
  ) {
    feed.onRevision(() => this.forgetCompacted());
  }

  /** @throws NotFound */
  async get(
    resource: ServedResource,
    namespace: string,
    name: string,
    resourceVersion: string,
  ): Promise<VersionedObject> {
    // Upstream has no cache for events, and its store words the error as for a list.
    const revision = parseRevision(resourceVersion, resource.definition.plural === 'events' ? 'list' : 'other');
    let found: VersionedObject | undefined;
    if (resourceVersion === '') found = await this.find(resource, namespace, name);
    else {
      await this.freshness.atLeast(revision);
      found = resource.cache.get(resource.key(namespace, name));
    }
    if (found === undefined) {
      throw resource.cache.unreadable.get(resource.key(namespace, name)) ?? notFound(resource.groupResource, name);
    }
    return resource.read(found);
  }

  /** The latest state, whichever gateway wrote it; undefined if the object does not exist. */
  async find(resource: ServedResource, namespace: string, name: string): Promise<VersionedObject | undefined> {
    const key = resource.key(namespace, name);
    const { inCache } = await this.freshness.latest();
    return inCache ? resource.cache.get(key) : this.readStore(key);
  }

  /** @param maximumBytes size of the objects in one page, which holds at least one object */
  async list(
    resource: ServedResource,
    namespace: string,
    options: ListOptions,
    maximumBytes = Infinity,
  ): Promise<ListPage> {
    const selection = parseSelection(resource, options.labelSelector, options.fieldSelector);
    const prefix = resource.keyPrefix(namespace);
    const { resourceVersion, resourceVersionMatch } = options;
    const limit: PageLimit = { count: options.limit, bytes: maximumBytes };
    if (options.continue !== '') {
      if (resourceVersion !== '' && resourceVersion !== '0') {
        throw badRequest('specifying resource version is not allowed when using continue');
      }
      const token = decodeContinue(options.continue);
      if (token.revision < 0) {
        const revision = this.feed.revision;
        return this.page(
          resource,
          resource.cache.range(prefix, prefix + token.start),
          selection,
          prefix,
          limit,
          revision,
        );
      }
      await this.freshness.atLeast(token.revision);
      return this.listAt(resource, selection, prefix, token.revision, limit, prefix + token.start, true);
    }
    const revision = parseRevision(resourceVersion, 'list');
    const isExact =
      resourceVersionMatch === 'Exact' || (resourceVersionMatch === '' && limit.count > 0 && revision > 0);
    if (isExact) {
      await this.freshness.atLeast(revision);
      return this.listAt(resource, selection, prefix, revision, limit, prefix, false);
    }
    if (resourceVersion === '') {
      const { revision: latest, inCache } = await this.freshness.latest();
      if (!inCache) return this.listAt(resource, selection, prefix, latest, limit, prefix, false);
    } else {
      await this.freshness.atLeast(revision);
    }
    requireReadable(resource, prefix);
    const now = this.feed.revision;
    const pending = this.page(resource, candidatesOf(resource, namespace, selection), selection, prefix, limit, now);
    // The cache may have changed when a conversion webhook has answered.
    const isPartial = pending instanceof Promise || pending.metadata.continue !== undefined;
    const snapshot = isPartial ? resource.cache.snapshot() : undefined;
    const page = await pending;
    if (page.metadata.continue !== undefined && snapshot !== undefined) this.remember(resource, now, snapshot);
    return page;
  }

  /** Asynchronous only if a webhook converts the objects. They are read at once in any case. */
  private page(
    resource: ServedResource,
    objects: readonly VersionedObject[],
    selection: Selection,
    prefix: string,
    limit: PageLimit,
    revision: number,
  ): ListPage | Promise<ListPage> {
    if (resource.strategy.conversion?.webhook === undefined) {
      return assemblePage(resource, objects, selection, prefix, limit, revision);
    }
    const shown = limit.count > 0 && selection.isEverything ? objects.slice(0, limit.count) : objects;
    return Promise.resolve(resource.prepare(shown)).then(() =>
      assemblePage(resource, objects, selection, prefix, limit, revision),
    );
  }

  /** A list at an earlier revision, from a snapshot or from the store. */
  private async listAt(
    resource: ServedResource,
    selection: Selection,
    prefix: string,
    revision: number,
    limit: PageLimit,
    from: string,
    isContinued: boolean,
  ): Promise<ListPage> {
    const snapshot = this.snapshots.get(`${resource.cache.prefix}@${revision}`);
    // Tokens expire when their revision is compacted, on every gateway.
    if (snapshot !== undefined && revision >= this.feed.compactedRevision) {
      return this.page(resource, objectsIn(snapshot.objects, prefix, from), selection, prefix, limit, revision);
    }
    if (revision === this.feed.revision) {
      return this.page(resource, resource.cache.range(prefix, from), selection, prefix, limit, revision);
    }
    try {
      const range = { key: from, rangeEnd: prefixEnd(prefix), revision };
      return await this.readPage(range, limit, (objects) =>
        this.page(resource, objects, selection, prefix, limit, revision),
      );
    } catch (error) {
      if (error instanceof UnreadableValue) throw error.inList();
      if (error instanceof StoreError && error.code === 'compacted') {
        throw isContinued
          ? continueExpired(from.slice(prefix.length))
          : expired('The resourceVersion for the provided list is too old.');
      }
      throw error;
    }
  }

  /**
   * Reads from the store until a page is full. Only the gateway that served the first page has a snapshot, so with several gateways
   * most pages of a list come from here.
   */
  private async readPage(
    range: RangeRequest,
    limit: PageLimit,
    toPage: (objects: readonly VersionedObject[]) => ListPage | Promise<ListPage>,
  ): Promise<ListPage> {
    const objects: VersionedObject[] = [];
    // One more object than the page holds shows that the list continues.
    let wanted = limit.count > 0 ? limit.count + 1 : limit.bytes < Infinity ? storePage : Infinity;
    for (let { key } = range; ;) {
      const size = Math.min(wanted - objects.length, storePage);
      const { kvs, more, count } = await guard(this.store.range({ ...range, key, limit: size }));
      for (const kv of kvs) objects.push(decodeValue(kv));
      const last = kvs.at(-1);
      if (!more || last === undefined) return toPage(objects);
      key = `${last.key}\0`;
      if (objects.length < wanted) continue;
      const page = await toPage(objects);
      if (page.metadata.continue !== undefined) return withUnread(page, count - kvs.length);
      // A selector has left the page short.
      wanted *= 2;
    }
  }

  private async readStore(key: string): Promise<VersionedObject | undefined> {
    const { kvs } = await guard(this.store.range({ key }));
    const kv = kvs[0];
    return kv === undefined ? undefined : decodeValue(kv);
  }

  private remember(resource: ServedResource, revision: number, snapshot: ObjectTree): void {
    const id = `${resource.cache.prefix}@${revision}`;
    if (this.snapshots.has(id)) return;
    this.snapshots.set(id, { revision, objects: snapshot });
    const oldest = this.snapshots.keys().next();
    if (this.snapshots.size > snapshotLimit && oldest.done !== true) this.snapshots.delete(oldest.value);
  }

  /** A snapshot keeps old versions of all objects of its resource in memory. */
  private forgetCompacted(): void {
    const { compactedRevision } = this.feed;
    if (compactedRevision === this.forgottenBefore) return;
    this.forgottenBefore = compactedRevision;
    for (const [id, { revision }] of this.snapshots) if (revision < compactedRevision) this.snapshots.delete(id);
  }
}

/** Adds the objects that were not read from the store to the count of the remaining ones. Lists with a selector have no count. */
function withUnread(page: ListPage, unread: number): ListPage {
  const { remainingItemCount } = page.metadata;
  if (remainingItemCount === undefined) return page;
  return { ...page, metadata: { ...page.metadata, remainingItemCount: remainingItemCount + unread } };
}

/** A list without the objects that cannot be decrypted would look as if they were deleted. @throws ApiError */
function requireReadable({ cache }: ServedResource, prefix: string): void {
  for (const value of cache.unreadable.values()) if (value.key.startsWith(prefix)) throw value.inList();
}

/** The cached objects that a list may select. Clients that wait for one object, or retry its creation, list it by name. */
function candidatesOf(resource: ServedResource, namespace: string, { fields }: Selection): VersionedObject[] {
  const name = fields.find(({ field, negated }) => field === 'metadata.name' && !negated)?.value;
  const isInAllNamespaces = resource.definition.namespaced && namespace === '';
  if (name === undefined || isInAllNamespaces) return resource.cache.range(resource.keyPrefix(namespace));
  const named = resource.cache.get(resource.key(namespace, name));
  return named === undefined ? [] : [named];
}

function assemblePage(
  resource: ServedResource,
  objects: readonly VersionedObject[],
  selection: Selection,
  prefix: string,
  limit: PageLimit,
  revision: number,
): ListPage {
  const items: VersionedObject[] = [];
  let last = '';
  let remaining = 0;
  let bytes = 0;
  let isFull = false;
  for (const stored of objects) {
    isFull ||= limit.count > 0 && items.length === limit.count;
    if (!isFull) {
      const object = resource.serve(stored);
      if (!selection.isEverything && !selection.matches(object.object)) continue;
      bytes += object.value.byteLength;
      isFull = bytes > limit.bytes && items.length > 0;
      if (!isFull) {
        items.push(object);
        last = stored.key;
        continue;
      }
    }
    if (!selection.isEverything) {
      remaining = -1;
      break;
    }
    remaining++;
  }
  const metadata: ListMetadata = {
    resourceVersion: String(revision),
    ...(remaining === 0 ? {} : { continue: encodeContinue({ revision, start: `${last.slice(prefix.length)}\0` }) }),
    ...(remaining > 0 ? { remainingItemCount: remaining } : {}),
  };
  return { metadata, items };
}

/** 410 with a token that continues after the last key, at the latest revision instead of the revision of the first page. */
function continueExpired(start: string): ApiError {
  const { status } = expired(
    'The provided continue parameter is too old to display a consistent list result. You can start a new list without ' +
      'the continue parameter, or use the continue token in this response to retrieve the remainder of the results. ' +
      'Continuing with the provided token results in an inconsistent list - objects that were created, modified, or ' +
      'deleted between the time the first chunk was returned and now may show up in the list.',
  );
  return new ApiError({ ...status, metadata: { continue: encodeContinue({ revision: -1, start }) } });
}
