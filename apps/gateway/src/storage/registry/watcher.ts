import {
  ApiError,
  type Clock,
  type DeepReadonly,
  type KubernetesObject,
  type Status,
  type Timer,
  deepFreeze,
  internalError,
} from '#machinery';
import { type CacheEvent, type CacheSubscriber } from '../../core/cache/resource-cache';
import { type WatchEvent, type WatchSink } from '../../core/request/api-result';
import { type VersionedObject } from '../../core/cache/versioned-object';
import { type Selection } from './selection';
import { type ServedResource } from '../../core/resources/served-resource';

const bookmarkEveryMs = 60_000;
/** Time between the last bookmark and the end of the watch. */
const bookmarkBeforeEndMs = 2000;

const noObjects: readonly VersionedObject[] = [];

/** Work that yields a promise when it has to wait. */
type Steps = Generator<Promise<unknown> | undefined, void>;

export interface WatchPlan {
  readonly resource: ServedResource;
  readonly keyPrefix: string;
  readonly selection: Selection;
  /** Send the current objects first. */
  readonly withInitialState: boolean;
  /** Mark the end of the initial state with a bookmark (`sendInitialEvents`). */
  readonly withInitialEventsEnd: boolean;
  /** Send events after this revision; ignored if the initial state is sent. */
  readonly after: number;
  readonly bookmarks: boolean;
  readonly timeoutMs: number;
}

/**
 * One watch. It sends the initial state or history, then live events. Events are translated for the selector: an object
 * that begins to match is ADDED, one that ceases to match is DELETED.
 */
export class Watcher implements CacheSubscriber {
  private readonly timers: Timer[] = [];
  private unsubscribe: (() => void) | undefined;
  private ended = false;
  /** Revision up to which events have been sent. */
  private position = 0;
  /** The last step that waits for a conversion webhook. */
  private waiting: Promise<void> | undefined;

  constructor(
    private readonly plan: WatchPlan,
    private readonly sink: WatchSink,
    private readonly clock: Clock,
    private readonly revision: () => number,
  ) {}

  start(): () => void {
    this.advance(this.catchUp());
    if (!this.ended) this.schedule();
    return () => this.close();
  }

  onEvents(events: readonly CacheEvent[]): void {
    this.afterConversion(this.objectsToConvert(events), () => this.deliver(events));
  }

  /** Runs the steps, synchronously until one has to wait. */
  private advance(steps: Steps): void {
    this.contain(() => {
      while (!this.ended) {
        const { done, value: pending } = steps.next();
        if (done === true) return;
        if (pending === undefined) continue;
        return void pending.then(
          () => this.advance(steps),
          (error: unknown) => this.fail(statusOf(error)),
        );
      }
    });
  }

  /**
   * Sends the initial state and past events no faster than the client receives them, and then subscribes. Nothing is queued meanwhile:
   * new events are read from the cache's history.
   */
  private *catchUp(): Steps {
    const { resource, after, withInitialState } = this.plan;
    const { cache } = resource;
    this.position = withInitialState ? this.revision() : after;
    if (withInitialState) yield* this.sendState();
    for (;;) {
      const missed = cache.eventsAfter(this.position);
      if (missed === undefined) {
        return this.fail(expiredStatus(`too old resource version: ${this.position} (${cache.oldestRevision})`));
      }
      const last = missed.at(-1);
      if (last === undefined) break;
      yield resource.prepare(this.objectsToConvert(missed));
      for (const event of missed) {
        this.deliver([event]);
        yield this.sink.drained?.();
      }
      this.position = last.revision;
    }
    this.unsubscribe = cache.subscribe(this);
  }

  private *sendState(): Steps {
    const { resource, keyPrefix, selection, withInitialEventsEnd } = this.plan;
    const objects = resource.cache.range(keyPrefix);
    yield resource.prepare(objects);
    for (const stored of objects) {
      const served = resource.serve(stored);
      if (!selection.matches(served.object)) continue;
      this.send({ type: 'ADDED', object: served });
      yield this.sink.drained?.();
    }
    if (!withInitialEventsEnd) return;
    const object = bookmarkObject(resource, this.position, { 'k8s.io/initial-events-end': 'true' });
    this.send({ type: 'BOOKMARK', object });
    // Sending may have ended the watch.
    yield undefined;
  }

  private objectsToConvert(events: readonly CacheEvent[]): readonly VersionedObject[] {
    const { resource, keyPrefix, selection } = this.plan;
    if (resource.strategy.conversion?.webhook === undefined) return noObjects;
    return events
      .filter(({ revision, object }) => revision > this.position && object.key.startsWith(keyPrefix))
      .flatMap(({ object, previous }) =>
        previous === undefined || selection.isEverything ? [object] : [object, previous],
      );
  }

  private deliver(events: readonly CacheEvent[]): void {
    for (const event of events) {
      if (this.ended) return;
      if (event.revision <= this.position || !event.object.key.startsWith(this.plan.keyPrefix)) continue;
      const translated = this.translate(event);
      if (translated !== undefined) this.send(translated);
    }
  }

  /** Runs a step when its objects can be served, and after all earlier steps. Synchronous unless a webhook converts objects. */
  private afterConversion(objects: readonly VersionedObject[], step: () => void): void {
    const conversion = this.plan.resource.prepare(objects);
    if (conversion === undefined && this.waiting === undefined) {
      this.contain(step);
      return;
    }
    const waiting: Promise<void> = Promise.all([this.waiting, conversion]).then(
      () => {
        if (this.waiting === waiting) this.waiting = undefined;
        if (!this.ended) this.contain(step);
      },
      (error: unknown) => this.fail(statusOf(error)),
    );
    this.waiting = waiting;
  }

  /** An exception ends this watch with an error event, after which clients list again. */
  private contain(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.fail(statusOf(error));
    }
  }

  onReset(): void {
    this.end();
  }

  private translate(event: CacheEvent): WatchEvent | undefined {
    const { resource, selection } = this.plan;
    const object = resource.serve(event.object);
    // Watchers of other versions get other objects.
    if (selection.isEverything) return { type: event.type, object, shared: object };
    const matches = event.type !== 'DELETED' && selection.matches(object.object);
    const previous = event.previous === undefined ? undefined : resource.serve(event.previous);
    const matched = previous !== undefined && selection.matches(previous.object);
    if (matches) {
      const type = matched ? 'MODIFIED' : 'ADDED';
      return { type, object, ...(type === event.type ? { shared: object } : {}) };
    }
    // Clients get the last matching state, with the revision of the change.
    return matched ? { type: 'DELETED', object: previous.at(event.revision) } : undefined;
  }

  private send(event: WatchEvent): void {
    if (!this.sink.send(event)) this.end();
  }

  private bookmark(): void {
    // A watch that is catching up has not reached the current revision.
    if (this.unsubscribe === undefined) return;
    const object = bookmarkObject(this.plan.resource, this.revision());
    this.afterConversion([], () => this.send({ type: 'BOOKMARK', object }));
  }

  private schedule(): void {
    const { timeoutMs, bookmarks } = this.plan;
    this.timers.push(this.clock.setTimer(timeoutMs, () => this.end()));
    if (!bookmarks) return;
    const tick = (): void => {
      if (this.ended) return;
      this.bookmark();
      this.timers[1] = this.clock.setTimer(bookmarkEveryMs, tick);
    };
    this.timers.push(this.clock.setTimer(bookmarkEveryMs, tick));
    if (timeoutMs > bookmarkBeforeEndMs) {
      this.timers.push(this.clock.setTimer(timeoutMs - bookmarkBeforeEndMs, () => !this.ended && this.bookmark()));
    }
  }

  private fail(status: Status): void {
    if (this.ended) return;
    try {
      this.send({ type: 'ERROR', object: status as unknown as DeepReadonly<KubernetesObject> });
    } finally {
      this.end();
    }
  }

  private end(): void {
    if (this.ended) return;
    this.close();
    this.sink.end();
  }

  private close(): void {
    this.ended = true;
    this.unsubscribe?.();
    for (const timer of this.timers) timer.cancel();
  }
}

function statusOf(error: unknown): Status {
  return (error instanceof ApiError ? error : internalError(String(error))).status;
}

function expiredStatus(message: string): Status {
  return new ApiError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message,
    reason: 'Expired',
    code: 410,
  }).status;
}

/** A bookmark has only kind, apiVersion and resourceVersion, besides fields that Go always encodes. */
function bookmarkObject(
  resource: ServedResource,
  revision: number,
  annotations?: Record<string, string>,
): VersionedObject | DeepReadonly<KubernetesObject> {
  return deepFreeze({
    kind: resource.definition.kind,
    apiVersion: resource.apiVersion,
    metadata: { resourceVersion: String(revision), ...(annotations === undefined ? {} : { annotations }) },
  });
}
