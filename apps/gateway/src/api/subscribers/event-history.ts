import { Inject, Injectable } from '@nestjs/common';
import { type EventMessage, type ObjectPage } from '#bus';
import { withoutManagedFields } from '#controller';
import {
  type DeepReadonly,
  expired,
  type KubernetesObject,
  scaleTimeout,
  Semaphore,
  serviceUnavailable,
  systemClock,
  withTimeout,
} from '#machinery';
import { type KeyValueStore, StoreError, type StoreEvent, type Watch } from '#store';
import { CacheFeed } from '../../core/cache/cache-feed';
import { type CacheEvent } from '../../core/cache/resource-cache';
import { decodeValue } from '../../core/cache/stored-value';
import { type VersionedObject } from '../../core/cache/versioned-object';
import { parseListOptions } from '../../core/request/options';
import { publishedObject } from '../../core/resources/published-object';
import { type ServedResource } from '../../core/resources/served-resource';
import { STORE } from '../../core/tokens';
import { guard } from '../../storage/object-storage';
import { Freshness } from '../../storage/registry/freshness';
import { Reader } from '../../storage/registry/reader';

/** The size of objects after which a message is cut. The events of one revision stay together. */
const messageBytes = 512 << 10;
/** The same for responses over HTTP, each of which costs a round trip. */
const responseBytes = 4 << 20;
/** One read of the store's history ends after this many bytes of all resources. */
const storeReadBytes = 8 << 20;
const storeReadMs = scaleTimeout(5_000);

export interface PageRequest {
  /** '' for all. */
  readonly namespace: string;
  /** Undefined: the latest revision. */
  readonly at: number | undefined;
  /** '' for the first page. */
  readonly continueToken: string;
}

type HistoryEvent = Omit<CacheEvent, 'previous'>;

/** Reads the events and objects of a resource in the form that they have on the bus. */
@Injectable()
export class EventHistory {
  /** The store's history has no index by resource, so reading it is expensive. */
  private readonly storeReads = new Semaphore(1);

  constructor(
    private readonly feed: CacheFeed,
    private readonly freshness: Freshness,
    private readonly reader: Reader,
    @Inject(STORE) private readonly store: KeyValueStore,
  ) {}

  /**
   * The next message after a revision that the watch cache has reached. Undefined if the cache no longer has these events.
   * Rejects if the CRD's conversion webhook cannot convert an object to the served version.
   */
  readCached(resource: ServedResource, after: number, maximumBytes = messageBytes): Promise<EventMessage> | undefined {
    const events = resource.cache.eventsAfter(after);
    return events && toMessage(resource, after, this.feed.revision, events, maximumBytes);
  }

  /**
   * The next message after any revision that the store has not compacted. A gateway that has just started has no events in its cache, and
   * reads them from the store. Rejects with Expired if they are gone.
   */
  async replay(resource: ServedResource, after: number): Promise<EventMessage> {
    if (after > this.feed.revision) {
      const latest = await this.freshness.readIndex();
      if (after > latest) throw expired(`the store is at revision ${latest}, and has never reached ${after}`);
      await this.freshness.atLeast(after);
    }
    const cached = this.readCached(resource, after, responseBytes);
    if (cached !== undefined) return cached;
    const { rev, events } = await this.storeReads.run(() => guard(this.readStore(resource, after)));
    return toMessage(resource, after, rev, events, storeReadBytes);
  }

  async listPage(resource: ServedResource, { namespace, at, continueToken }: PageRequest): Promise<ObjectPage> {
    const exact =
      at === undefined || continueToken !== '' ? {} : { resourceVersion: String(at), resourceVersionMatch: 'Exact' };
    const query = new URLSearchParams({ limit: '500', continue: continueToken, ...exact } as Record<string, string>);
    const { metadata, items } = await this.reader.list(
      resource,
      namespace,
      parseListOptions(query, false),
      responseBytes,
    );
    // The reader ignores the namespace for a cluster-scoped resource, but none of its objects is in that namespace.
    if (namespace !== '' && !resource.definition.namespaced)
      return { rev: Number(metadata.resourceVersion), objects: [] };
    const objects = items.map((item) => toPublished(resource, item));
    return { rev: Number(metadata.resourceVersion), objects, continue: metadata.continue };
  }

  private async readStore(resource: ServedResource, after: number): Promise<{ rev: number; events: HistoryEvent[] }> {
    const { prefix, oldestRevision } = resource.cache;
    const events: StoreEvent[] = [];
    let bytes = 0;
    let watch: Watch | undefined;
    let isComplete = false;
    // A watch of the prefix alone would not tell when it has passed the revisions without events of this resource.
    const reached = new Promise<number>((resolve, reject) => {
      const request = { key: '\0', rangeEnd: '\0', startRevision: after + 1, prevKv: true };
      watch = this.store.watch(request, {
        onBatch: (batch) => {
          if (isComplete) return;
          for (const event of batch.events) {
            bytes += event.kv.value.byteLength + (event.prevKv?.value.byteLength ?? 0);
            if (event.kv.key.startsWith(prefix)) events.push(event);
          }
          isComplete = batch.revision >= oldestRevision || bytes >= storeReadBytes;
          if (isComplete) resolve(batch.revision);
        },
        onEnd: (error) => {
          const isCompacted = error instanceof StoreError && error.code === 'compacted';
          reject(isCompacted ? expired(`the events after revision ${after} have been compacted`) : error);
        },
      });
    });
    try {
      const late = (): Error => serviceUnavailable(`the store did not send its history within ${storeReadMs} ms`);
      return { rev: await withTimeout(systemClock, storeReadMs, reached, late), events: events.map(decodeEvent) };
    } finally {
      watch?.cancel();
    }
  }
}

function decodeEvent({ type, kv, prevKv }: StoreEvent): HistoryEvent {
  const revision = kv.modRevision;
  if (type === 'put')
    return { type: kv.createRevision === revision ? 'ADDED' : 'MODIFIED', revision, object: decodeValue(kv) };
  if (prevKv === undefined) throw expired(`the object that was deleted at revision ${revision} has been compacted`);
  return { type: 'DELETED', revision, object: decodeValue(prevKv).at(revision) };
}

/** @param events all events of the resource in `(prev, rev]`. The message has as many as fit into `maximumBytes`. */
async function toMessage(
  resource: ServedResource,
  prev: number,
  rev: number,
  events: readonly HistoryEvent[],
  maximumBytes: number,
): Promise<EventMessage> {
  const included: HistoryEvent[] = [];
  let bytes = 0;
  for (const event of events) {
    if (bytes >= maximumBytes && event.revision !== included.at(-1)?.revision) break;
    included.push(event);
    bytes += event.object.value.byteLength;
  }
  await resource.prepare(included.map(({ object }) => object));
  const published = included.map(({ type, revision, object }) => ({
    type,
    revision,
    object: toPublished(resource, resource.serve(object)),
  }));
  const next = events[included.length];
  if (next === undefined) return { prev, rev, events: published };
  return { prev, rev: next.revision - 1, events: published, more: true };
}

function toPublished(resource: ServedResource, { object }: VersionedObject): DeepReadonly<KubernetesObject> {
  return withoutManagedFields(publishedObject(resource, object));
}
