import { type Resource, formatGroupVersion } from '#api';
import { type Connection, type ObjectClient, type WatchEvent, collectionPath, withQuery } from '#client';
import {
  ApiError,
  type DeepReadonly,
  type KubernetesObject,
  type Status,
  type Stored,
  backoffMs,
  deepFreeze,
  delay,
  errorMessage,
  formatGroupResource,
  hasReason,
  unlessAborted,
} from '#machinery';
import { type BaseDependencies } from '#telemetry';
import { type Informer, type InformerHandler, type Selection } from './informer';
import { ObjectCache } from './object-cache';

/** Restricts the caches of one resource, in all of its versions. The API does the selecting. */
export interface CacheSelector {
  readonly for: Resource<KubernetesObject>;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export function cacheSelectorOf(
  selectors: readonly CacheSelector[],
  { group, plural }: Resource<unknown>,
): CacheSelector | undefined {
  return selectors.find((selector) => selector.for.group === group && selector.for.plural === plural);
}

export interface WatchInformerOptions extends BaseDependencies {
  readonly selectors?: readonly CacheSelector[];
  readonly client: ObjectClient;
  readonly connection: Pick<Connection, 'watch'>;
  /** Restricts namespaced resources to this namespace. Default: all. */
  readonly namespace?: string;
}

const retryDelays = { firstMs: 200, maxMs: 30_000 };
/** A watch that stays open so long resets the back-off. Shorter ones count as failures, even if they end without an error. */
const stableMs = 10_000;
/** The API sends a bookmark about once a minute. After this silence the connection is assumed to be dead. */
const silenceMs = 150_000;
/** The API ends each watch after one to two times this, which spreads watches over its replicas. */
const watchSeconds = 300;

/**
 * An informer for any Kubernetes, as client-go's reflector: it lists, watches from the list's resourceVersion, resumes from the last
 * event or bookmark when the watch ends, and lists again if the API no longer has that history.
 */
export class WatchInformer<T extends KubernetesObject> implements Informer<T> {
  readonly lister: ObjectCache<T>;
  private readonly stopping = new AbortController();
  private readonly running: Promise<void>;
  private waiters: { revision: number; resolve: () => void; reject: (error: Error) => void }[] = [];
  /** Undefined before the first list. */
  private resourceVersion: string | undefined;
  private readonly selection: Omit<CacheSelector, 'for'>;
  private needsList = true;
  private shortWatches = 0;
  private failure: string | undefined;

  constructor(
    readonly resource: Resource<T>,
    fieldSelector: string,
    private readonly options: WatchInformerOptions,
  ) {
    const { labelSelector, fieldSelector: fields } = cacheSelectorOf(options.selectors ?? [], resource) ?? {};
    this.selection = { labelSelector, fieldSelector: [fieldSelector, fields].filter(Boolean).join(',') };
    this.lister = new ObjectCache<T>((error) => options.logger.error({ err: error }, 'informer handler failed'));
    this.running = this.run();
  }

  /** Why the cache is not up to date. Undefined while the informer follows the API. */
  get problem(): string | undefined {
    return this.failure ?? (this.hasSynced() ? undefined : `${this.name} have not been listed yet`);
  }

  hasSynced(): boolean {
    return this.resourceVersion !== undefined;
  }

  /** Comparable only with resourceVersions of the same resource. */
  revision(): number {
    return Number(this.resourceVersion) || 0;
  }

  waitFor(revision: number): Promise<void> {
    if (this.hasSynced() && this.revision() >= revision) return Promise.resolve();
    if (this.stopping.signal.aborted) return Promise.reject(new Error('informer stopped'));
    return new Promise((resolve, reject) => this.waiters.push({ revision, resolve, reject }));
  }

  addHandler(handler: InformerHandler<T>, only?: Selection): () => void {
    return this.lister.addHandler(handler, only);
  }

  addIndex(name: string, values: (object: Stored<T>) => readonly string[]): void {
    this.lister.addIndex(name, values);
  }

  async stop(): Promise<void> {
    this.stopping.abort(new Error('informer stopped'));
    for (const { reject } of this.waiters.splice(0)) reject(new Error('informer stopped'));
    await this.running;
  }

  private get name(): string {
    return formatGroupResource({ group: this.resource.group, resource: this.resource.plural });
  }

  /** Never rejects. */
  private async run(): Promise<void> {
    const { clock, random } = this.options;
    const { signal } = this.stopping;
    while (!signal.aborted) {
      try {
        if (this.needsList) await this.list();
        await this.watch();
      } catch (error) {
        if (signal.aborted) return;
        this.failed(error);
      }
      const attempt = this.shortWatches++;
      if (attempt > 0) await delay(clock, backoffMs(attempt - 1, retryDelays, random), signal).catch(() => undefined);
    }
  }

  private failed(error: unknown): void {
    if (isHistoryGone(error)) {
      this.needsList = true;
      return this.options.logger.debug({ resource: this.name }, 'the watch has expired, listing again');
    }
    const hint = hasReason(error, 'NotFound') ? '; install its CRD' : '';
    this.failure = `cannot ${this.needsList ? 'list' : 'watch'} ${this.name}: ${errorMessage(error)}${hint}`;
    this.options.logger.warn(this.failure);
  }

  private async list(): Promise<void> {
    const { client, namespace } = this.options;
    const keep = (item: DeepReadonly<T>): DeepReadonly<T> => this.complete(item);
    const list = await unlessAborted(this.stopping.signal, () =>
      client.list(this.resource, { namespace, ...this.selection, keep }),
    );
    this.needsList = false;
    this.reach(list.metadata.resourceVersion);
    this.lister.replace(list.items);
  }

  /** Resolves when the API has ended the watch, or has been silent for too long. */
  private async watch(): Promise<void> {
    const { connection, clock } = this.options;
    const closing = new AbortController();
    const close = (): void => closing.abort(new Error('watch closed'));
    this.stopping.signal.addEventListener('abort', close);
    let silence = clock.setTimer(silenceMs, close);
    let openedAt = Infinity;
    const follow = async (): Promise<void> => {
      const events = await connection.watch(this.watchPath(), closing.signal);
      openedAt = clock.monotonic();
      this.failure = undefined;
      for await (const event of events) {
        if (closing.signal.aborted) return;
        silence.cancel();
        silence = clock.setTimer(silenceMs, close);
        this.receive(event);
      }
    };
    try {
      this.stopping.signal.throwIfAborted();
      await unlessAborted(closing.signal, follow);
    } catch (error) {
      if (!closing.signal.aborted) throw error;
    } finally {
      if (clock.monotonic() - openedAt >= stableMs) this.shortWatches = 0;
      this.stopping.signal.removeEventListener('abort', close);
      silence.cancel();
      close();
    }
  }

  private watchPath(): string {
    const { namespace, random } = this.options;
    return withQuery(collectionPath(this.resource, namespace), {
      watch: 'true',
      allowWatchBookmarks: 'true',
      resourceVersion: this.resourceVersion,
      ...this.selection,
      timeoutSeconds: Math.floor(watchSeconds * (1 + random())),
    });
  }

  private receive({ type, object: body }: WatchEvent): void {
    if (type === 'ERROR') throw new ApiError(body as unknown as Status);
    const object = body as DeepReadonly<T>;
    const resourceVersion = object.metadata?.resourceVersion;
    if (resourceVersion === undefined) throw new Error(`a ${type} event has no resourceVersion`);
    this.reach(resourceVersion);
    if (type === 'BOOKMARK') return;
    this.lister.apply([{ type: type === 'DELETED' ? 'delete' : 'set', object: this.complete(object) }]);
  }

  /** Waiters continue in a later microtask, so the caller may update the cache afterwards. */
  private reach(resourceVersion: string): void {
    this.resourceVersion = resourceVersion;
    const revision = this.revision();
    for (const waiter of this.waiters) if (waiter.revision <= revision) waiter.resolve();
    this.waiters = this.waiters.filter((waiter) => waiter.revision > revision);
  }

  /** Adds apiVersion and kind, which items of lists lack. */
  private complete(object: DeepReadonly<T>): DeepReadonly<T> {
    const { group, version, kind } = this.resource;
    return deepFreeze({ apiVersion: formatGroupVersion(group, version), kind, ...object }) as DeepReadonly<T>;
  }
}

/** The resourceVersion is compacted, or is newer than the API's own, as after a restore from a backup. */
function isHistoryGone(error: unknown): boolean {
  if (!(error instanceof ApiError)) return false;
  const causes = error.status.details?.causes ?? [];
  return error.code === 410 || causes.some(({ reason }) => reason === 'ResourceVersionTooLarge');
}
