import { resources } from '#api';
import {
  ApiError,
  type Clock,
  type DeepReadonly,
  expired,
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
import { type BacklogOwner, type WatchBacklogs } from './watch-backlogs';

/** A client is too slow if more than this waits for it, and it has not emptied its buffer for `stalledSeconds`. */
const stalledBytes = 8 * 1024 * 1024;
const stalledSeconds = 5;
/** Waiting batches whose objects a webhook converts in one call. */
const batchesPerStep = 32;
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
  /** The client may not start before this revision, even if the cache has earlier events. */
  readonly oldestRevision?: number;
  readonly bookmarks: boolean;
  readonly timeoutMs: number;
  /** Called if the watch is ended because its client is too slow. */
  readonly onTooSlow: () => void;
}

/**
 * One watch. It sends the initial state or history, then live events. Events are translated for the selector: an object
 * that begins to match is ADDED, one that ceases to match is DELETED. Events are sent no faster than the client
 * receives them; the others wait in a backlog.
 */
export class Watcher implements CacheSubscriber, BacklogOwner {
  private readonly timers: Timer[] = [];
  private unsubscribe: (() => void) | undefined;
  private ended = false;
  /** Only events after this revision are sent. */
  private position = 0;
  /** New events are sent at once only while `live`. */
  private phase: 'initial state' | 'behind' | 'live' = 'behind';
  /** The watch ends when its backlog has been sent. */
  private isEnding = false;
  private stallTimer: Timer | undefined;

  constructor(
    private readonly plan: WatchPlan,
    private readonly sink: WatchSink,
    private readonly clock: Clock,
    private readonly revision: () => number,
    private readonly backlogs: WatchBacklogs,
  ) {}

  start(): () => void {
    this.advance(this.catchUp());
    if (!this.ended) this.schedule();
    return () => this.close();
  }

  onEvents(events: readonly CacheEvent[]): void {
    if (this.phase !== 'live') return this.enqueue(events);
    this.contain(() => {
      let pending: Promise<unknown> | undefined = this.plan.resource.prepare(this.objectsToConvert(events));
      let sent = 0;
      while (pending === undefined && sent < events.length) pending = this.deliver(events[sent++]!);
      if (pending === undefined) return;
      this.advance(this.sendBacklog(pending));
      this.enqueue(events.slice(sent));
    });
  }

  /** Ends the watch of a slow client, which then continues from its last event. */
  terminate(): void {
    this.plan.onTooSlow();
    // The initial state is not in the order of revisions, so the client has to start over.
    if (this.phase === 'initial state') this.fail(expired('the client read the initial state too slowly').status);
    else this.end();
  }

  private enqueue(events: readonly CacheEvent[]): void {
    if (!this.ended)
      this.backlogs.push(
        this,
        events.filter((event) => this.concerns(event)),
      );
  }

  private concerns({ revision, object }: CacheEvent): boolean {
    return revision > this.position && object.key.startsWith(this.plan.keyPrefix);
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

  /** Subscribes, and sends the initial state or past events. */
  private *catchUp(): Steps {
    const { resource, after, withInitialState } = this.plan;
    const { cache } = resource;
    this.position = withInitialState ? this.revision() : after;
    const oldest = Math.max(cache.oldestRevision, this.plan.oldestRevision ?? 0);
    if (this.position < oldest) {
      return this.fail(expired(`too old resource version: ${this.position} (${oldest})`).status);
    }
    this.unsubscribe = cache.subscribe(this);
    this.enqueue(preselect(cache.eventsAfter(this.position) ?? [], this.plan));
    if (withInitialState) yield* this.sendState();
    yield* this.sendBacklog();
  }

  private *sendBacklog(after?: Promise<unknown>): Steps {
    this.phase = 'behind';
    yield after;
    while (this.backlogs.bytesOf(this) > 0) {
      const batches = this.backlogs.peek(this, batchesPerStep);
      const events = batches.flat();
      yield this.plan.resource.prepare(this.objectsToConvert(events));
      for (const event of events) yield this.deliver(event);
      this.backlogs.release(this, batches.length);
    }
    this.phase = 'live';
    if (this.isEnding) this.end();
  }

  /** Undefined if the client is ready for more events. */
  private waitForClient(): Promise<void> | undefined {
    const drained = this.ended ? undefined : this.sink.drained?.();
    if (drained !== undefined) this.checkStall(1);
    return drained?.then(() => this.stallTimer?.cancel());
  }

  /** Counts single seconds, so that a pause of this process is not blamed on the client. */
  private checkStall(seconds: number): void {
    this.stallTimer = this.clock.setTimer(1000, () => {
      if (seconds >= stalledSeconds && this.backlogs.bytesOf(this) > stalledBytes) this.terminate();
      else this.checkStall(seconds + 1);
    });
  }

  private *sendState(): Steps {
    const { resource, keyPrefix, selection, withInitialEventsEnd } = this.plan;
    this.phase = 'initial state';
    const objects = resource.cache.range(keyPrefix);
    yield resource.prepare(objects);
    for (const stored of objects) {
      const served = resource.serve(stored);
      if (!selection.matches(served.object)) continue;
      this.send({ type: 'ADDED', object: served });
      yield this.waitForClient();
    }
    if (!withInitialEventsEnd) return;
    const object = bookmarkObject(resource, this.position, { 'k8s.io/initial-events-end': 'true' });
    this.send({ type: 'BOOKMARK', object });
  }

  private objectsToConvert(events: readonly CacheEvent[]): readonly VersionedObject[] {
    const { resource, selection } = this.plan;
    if (resource.strategy.conversion?.webhook === undefined) return noObjects;
    return events
      .filter((event) => this.concerns(event))
      .flatMap(({ object, previous }) =>
        previous === undefined || selection.isEverything ? [object] : [object, previous],
      );
  }

  /** @returns a promise if the next event has to wait */
  private deliver(event: CacheEvent): Promise<void> | undefined {
    const translated = !this.ended && this.concerns(event) ? this.translate(event) : undefined;
    if (translated === undefined) return undefined;
    this.send(translated);
    return this.waitForClient();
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
    this.unsubscribe?.();
    this.isEnding = true;
    if (this.phase === 'live') this.end();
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
    if (this.phase !== 'live') return;
    const object = bookmarkObject(this.plan.resource, this.revision());
    this.contain(() => this.send({ type: 'BOOKMARK', object }));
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
    this.backlogs.release(this);
    this.stallTimer?.cancel();
    for (const timer of this.timers) timer.cancel();
  }
}

/**
 * Drops past events that cannot match a selector for one name, or for the pods of one node. After a failure thousands of nodes ask for
 * their few events at once. Only these two fields are certain to be the same in the stored and the served object.
 */
function preselect(events: readonly CacheEvent[], { resource, selection }: WatchPlan): readonly CacheEvent[] {
  const field = resource.definition === resources.pods ? 'spec.nodeName' : 'metadata.name';
  const value = selection.fields.find((one) => one.field === field && !one.negated)?.value;
  const read = resource.fieldGetter(field);
  if (value === undefined || read === undefined) return events;
  return events.filter(
    ({ object, previous }) =>
      read(object.object) === value || (previous !== undefined && read(previous.object) === value),
  );
}

function statusOf(error: unknown): Status {
  return (error instanceof ApiError ? error : internalError(String(error))).status;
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
