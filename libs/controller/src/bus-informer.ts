import { type Resource, formatGroupVersion, resources } from '#api';
import {
  type Bus,
  type BusSubscription,
  type EventMessage,
  type ObjectEvent,
  type Payload,
  eventSubject,
  isEventMessage,
  nodeSubject,
} from '#bus';
import { type ObjectClient, collectionPath, withQuery } from '#client';
import { type DeepReadonly, type KubernetesObject, type Stored, deepFreeze, delay, hasReason } from '#machinery';
import { type BaseDependencies } from '#telemetry';
import { EventStream, type StreamNeed } from './event-stream';
import { type Informer, type InformerHandler, type Lister, type Selection } from './informer';
import { type CacheChange, ObjectCache } from './object-cache';
import { nodeOfSelector } from './node-pods-informer';
import { fieldFilter } from './object-filter';
import { type Projection } from './projection';
import { staleMs, type StreamMonitor } from './stream-monitor';

export interface BusInformerOptions extends BaseDependencies {
  readonly bus: Bus;
  readonly client: ObjectClient;
  /**
   * Whether caches leave out `metadata.managedFields`, which are about half of a pod and which no controller reads. The API keeps them
   * when an object without them is written. Only saves memory if the objects are not shared with a gateway in this process.
   */
  readonly dropsManagedFields?: boolean;
  /** For resources of which this process needs few fields. The others are complete. */
  readonly projections?: readonly Projection[];
}

const leasesSubject = eventSubject(resources.leases.group, resources.leases.plural);
const nodesSubject = eventSubject('', 'nodes');
const firstDelayMs = 20;
const longestDelayMs = 5000;
/** About 15 s of attempts. Fewer failures are normal while gateways start. */
const failuresBeforeWarning = 10;

/**
 * An informer that follows the bus: it subscribes and buffers events, lists at revision R, applies the buffered events after R, and then
 * follows. When it may have missed events it requests a replay, and lists again if that history has been compacted.
 */
export class BusInformer<T extends KubernetesObject> implements Informer<T> {
  readonly lister: Lister<T>;
  private readonly cache: ObjectCache<T>;
  private readonly stream = new EventStream();
  private readonly projection: Projection | undefined;
  private readonly accepts: (object: DeepReadonly<KubernetesObject>) => boolean;
  private readonly stopping = new AbortController();
  private readonly waiters: { revision: number; resolve: () => void; reject: (error: Error) => void }[] = [];
  private readonly subscription: BusSubscription;
  private readonly subject: string;
  private isSynced = false;
  private hasGap = false;
  private heardAt: number;
  private recovering: Promise<void> | undefined;

  constructor(
    readonly resource: Resource<T>,
    private readonly fieldSelector: string,
    private readonly options: BusInformerOptions,
    private readonly monitor: StreamMonitor,
  ) {
    this.lister = this.cache = new ObjectCache<T>((error) =>
      options.logger.error({ err: error }, 'informer handler failed'),
    );
    this.projection = options.projections?.find(
      (each) => each.resource === (resource as Resource<KubernetesObject>) && !(each.view && fieldSelector),
    );
    this.subject = subjectOf(resource, fieldSelector, this.view);
    this.accepts = fieldSelector === '' ? () => true : fieldFilter(fieldSelector);
    this.heardAt = options.clock.monotonic();
    this.subscription = options.bus.subscribe(this.subject, ({ payload }) => this.receive(payload), {
      onGap: () => this.gap(),
    });
    this.recover();
    monitor.add(this);
  }

  get view(): string | undefined {
    return this.projection?.view;
  }

  get isPartial(): boolean {
    return this.projection !== undefined;
  }

  hasSynced(): boolean {
    return this.isSynced;
  }

  revision(): number {
    return this.isSynced ? this.stream.revision : 0;
  }

  waitFor(revision: number): Promise<void> {
    if (this.isSynced && this.stream.revision >= revision) return Promise.resolve();
    if (this.stopping.signal.aborted) return Promise.reject(new Error('informer stopped'));
    return new Promise((resolve, reject) => this.waiters.push({ revision, resolve, reject }));
  }

  addHandler(handler: InformerHandler<T>, only?: Selection): () => void {
    return this.cache.addHandler(handler, only);
  }

  addIndex(name: string, values: (object: Stored<T>) => readonly string[]): void {
    this.cache.addIndex(name, values);
  }

  async stop(): Promise<void> {
    this.stopping.abort(new Error('informer stopped'));
    this.subscription.close();
    this.monitor.remove(this);
    for (const { reject } of this.waiters.splice(0)) reject(new Error('informer stopped'));
    await this.recovering;
  }

  receiveIdle(interval: EventMessage): void {
    if (this.subject === leasesSubject || (this.subject === nodesSubject && interval.nr)) return;
    this.receive(interval);
  }

  checkSilence(now: number): number {
    // The workers of a large cluster wait for the next publisher, instead of all polling.
    const limitMs = staleMs + 3 * this.monitor.jitterMs;
    if (now - this.heardAt >= limitMs) {
      this.heardAt = now;
      this.gap();
    }
    return this.heardAt + limitMs;
  }

  private receive(message: Payload): void {
    if (!isEventMessage(message)) {
      this.options.logger.warn({ resource: this.resource.plural }, 'invalid message in the event stream');
      return this.gap();
    }
    this.heardAt = this.options.clock.monotonic();
    const { events } = this.stream.receive(message);
    this.apply(events);
    if (this.stream.need !== 'nothing') this.recover();
  }

  private gap(): void {
    this.hasGap = true;
    this.recover();
  }

  private recover(): void {
    if (this.stopping.signal.aborted) return;
    this.recovering ??= this.runRecovery();
  }

  /**
   * Lists and replays until the stream needs neither. Clears `recovering` in the turn in which it finds that out, or a `recover` in between
   * would be lost. Never rejects.
   */
  private async runRecovery(): Promise<void> {
    const { clock, random, logger } = this.options;
    const { signal } = this.stopping;
    // A lost connection, and a gap in a shared stream, hit many workers at once.
    const jitterMs = this.isSynced && (this.hasGap || this.fieldSelector === '') ? this.monitor.jitterMs : 0;
    const { revision } = this.stream;
    await (jitterMs === 0 ? Promise.resolve() : delay(clock, jitterMs * random(), signal).catch(() => undefined));
    // If the stream has continued meanwhile, no event was lost.
    if (jitterMs > 0 && this.stream.revision > revision) this.hasGap = false;
    for (let failures = 0; !signal.aborted;) {
      if (this.hasGap) {
        this.hasGap = false;
        this.stream.gap();
      }
      if (this.stream.need === 'nothing') {
        this.recovering = undefined;
        return;
      }
      const before = this.stream.revision;
      const asked: StreamNeed = this.stream.need;
      try {
        if (asked === 'list') await this.list();
        else if (this.monitor.jitterMs === 0) await this.replay();
        else await this.monitor.replays.run(async () => (signal.aborted ? undefined : this.replay()));
        if (signal.aborted) return;
        this.apply(this.stream.drain().events);
        failures = this.stream.revision > before ? 0 : failures + 1;
        // Back off only when the same request would be repeated without progress.
        if (failures === 0 || this.needs() !== asked) continue;
      } catch (error) {
        if (signal.aborted) return;
        failures++;
        const level = failures === failuresBeforeWarning ? 'warn' : 'debug';
        logger[level]({ err: error, resource: this.resource.plural, failures }, 'informer cannot catch up yet');
      }
      const wait = Math.min(longestDelayMs, firstDelayMs * 2 ** Math.min(failures, 16)) * (0.5 + random() / 2);
      await delay(clock, wait, signal).catch(() => undefined);
    }
  }

  private needs(): StreamNeed {
    return this.stream.need;
  }

  private async list(): Promise<void> {
    const { resource, fieldSelector } = this;
    const keep = (item: DeepReadonly<T>): DeepReadonly<T> => this.complete(item);
    const list = await this.options.client.list(resource, {
      keep,
      view: this.view,
      ...(fieldSelector === '' ? {} : { fieldSelector }),
    });
    if (this.stopping.signal.aborted) return;
    if (!this.stream.listed(Number(list.metadata.resourceVersion))) throw new Error('the list is older than the cache');
    this.isSynced = true;
    this.cache.replace(list.items);
    this.wake();
  }

  private async replay(): Promise<void> {
    // A watch request over the bus gets as its response the events since its resourceVersion.
    const path = withQuery(collectionPath(this.resource), {
      watch: 'true',
      resourceVersion: this.stream.revision,
      fieldSelector: this.fieldSelector,
      view: this.view,
    });
    try {
      const response = (await this.options.client.raw({ method: 'GET', path })) as unknown as EventMessage;
      if (this.stopping.signal.aborted) return;
      this.apply(this.stream.replayed(response).events);
      if (response.more === true) this.hasGap = true;
    } catch (error) {
      if (!hasReason(error, 'Expired')) throw error;
      // The gateway no longer has this history.
      this.stream.expired();
    }
  }

  private apply(events: readonly ObjectEvent[]): void {
    if (events.length > 0) {
      this.cache.apply(
        events.map(({ type, object }): CacheChange<T> => {
          const isMember = type !== 'DELETED' && this.accepts(object);
          return { type: isMember ? 'set' : 'delete', object: this.complete(object as DeepReadonly<T>) };
        }),
      );
    }
    this.wake();
  }

  /** What the cache keeps of an object, with apiVersion and kind, which items of lists lack. */
  private complete(received: DeepReadonly<T>): DeepReadonly<T> {
    const own = this.options.dropsManagedFields === true ? withoutManagedFields(received) : received;
    const object = (this.projection?.keep(own) ?? own) as DeepReadonly<T>;
    if (object.kind !== undefined && object.apiVersion !== undefined) return deepFreeze(object) as DeepReadonly<T>;
    const { group, version, kind } = this.resource;
    return deepFreeze({ apiVersion: formatGroupVersion(group, version), kind, ...object }) as DeepReadonly<T>;
  }

  private wake(): void {
    if (this.waiters.length === 0 || !this.isSynced) return;
    const { revision } = this.stream;
    const waiting = this.waiters.splice(0);
    this.waiters.push(...waiting.filter((waiter) => waiter.revision > revision));
    for (const waiter of waiting) if (waiter.revision <= revision) waiter.resolve();
  }
}

/** Each node has separate streams for its pods and its Node, so that its agent receives no others. */
function subjectOf({ group, plural }: Resource<KubernetesObject>, fieldSelector: string, view?: string): string {
  const subject = eventSubject(group, plural);
  if (view !== undefined) return `${subject}.${view}`;
  const owner = subject === eventSubject('', 'pods') ? nodeOfSelector(fieldSelector) : undefined;
  const node = subject === nodesSubject ? /^metadata\.name=([^,=]+)$/.exec(fieldSelector)?.[1] : owner;
  return node === undefined ? subject : nodeSubject(plural, node);
}

export function withoutManagedFields<T extends KubernetesObject>(object: DeepReadonly<T>): DeepReadonly<T> {
  if (object.metadata?.managedFields === undefined) return object;
  const { managedFields: _dropped, ...metadata } = object.metadata;
  return { ...object, metadata };
}
