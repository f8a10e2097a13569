import { Backoff } from './backoff';
import { type KubernetesClient } from './client';
import { sleep } from './environment';
import { type TableColumn } from './objects';
import { type Query } from './query';
import { type Representation } from './representation';
import { pathOf, type ResourceType } from './resource-type';
import { ApiError, connectionError } from './status';
import { WatchDecoder, type WatchEvent } from './watch-events';

export interface Selection {
  namespace?: string;
  labelSelector?: string;
  fieldSelector?: string;
}

/**
 * - `loading`: the first list is not complete.
 * - `live`: the items match the server.
 * - `reconnecting`: the connection is lost, so the items may be out of date.
 * - `failed`: the server refuses the request. It is repeated every 30 seconds, because permissions may change.
 */
export type Phase = 'loading' | 'live' | 'reconnecting' | 'failed';

export interface ReflectorTarget<Item> {
  setPhase(phase: Phase, error?: ApiError): void;
  setColumns(columns: readonly TableColumn[]): void;
  /** Adds a page of a list. Items that are on no page from `isFirst` to `isLast` have been deleted. */
  addPage(items: readonly Item[], position: { isFirst: boolean; isLast: boolean }): void;
  /** Whether the target keeps more items. If not, the list ends early. */
  readonly hasRoom: boolean;
  change(type: 'ADDED' | 'MODIFIED' | 'DELETED', item: Item): void;
}

const pageSize = 1000;
const retryRefusedMs = 30_000;
/** The interval of lists of types that have no watch. */
const pollMs = 15_000;
/** After a watch that lasted this long, the next one starts without a pause. Shorter ones indicate a problem. */
const healthyMs = 5_000;

/**
 * Keeps a target equal to a collection on the server. It lists the collection and then watches it. A watch that ends is
 * resumed at its last resourceVersion; if the server no longer has that version (410), the collection is listed again.
 * Types without the verb `watch` are listed at an interval.
 */
export class Reflector<Item> {
  private readonly backoff: Backoff;
  /** The version that the target has. A watch starts there; undefined if a list is needed first. */
  private resourceVersion: string | undefined;

  constructor(
    private readonly client: KubernetesClient,
    private readonly type: ResourceType,
    private readonly selection: Selection,
    private readonly representation: Representation<Item>,
    private readonly target: ReflectorTarget<Item>,
  ) {
    this.backoff = new Backoff(client.environment.random);
  }

  /** Runs until the signal is aborted. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.client.environment;
    while (!signal.aborted) {
      let pause: number;
      try {
        if (this.resourceVersion === undefined) await this.list(signal);
        pause = this.type.verbs.includes('watch') ? await this.watch(signal) : this.pollAgain();
      } catch (error) {
        if (signal.aborted) return;
        pause = this.pauseAfter(error instanceof ApiError ? error : connectionError(error));
      }
      await sleep(clock, pause, signal);
    }
  }

  private pollAgain(): number {
    this.backoff.reset();
    this.resourceVersion = undefined;
    return pollMs;
  }

  private pauseAfter(error: ApiError): number {
    if (error.isExpired) {
      this.resourceVersion = undefined;
      return this.backoff.next();
    }
    const isRefused = error.code >= 400 && error.code < 500 && error.code !== 429 && error.code !== 408;
    this.target.setPhase(isRefused ? 'failed' : 'reconnecting', error);
    if (isRefused) this.resourceVersion = undefined;
    return isRefused ? retryRefusedMs : this.backoff.next();
  }

  private async list(signal: AbortSignal): Promise<void> {
    let token: string | undefined;
    let isFirst = true;
    do {
      const { accept } = this.representation;
      const query = { ...this.query(), limit: pageSize, continue: token };
      const list = await this.client.request<unknown>('GET', this.path(), { query, accept, signal });
      const { items, columns, metadata } = this.representation.page(list);
      if (columns !== undefined) this.target.setColumns(columns);
      token = metadata.continue || undefined;
      const isLast = token === undefined;
      this.target.addPage(items, { isFirst, isLast });
      isFirst = false;
      if (isLast || !this.target.hasRoom) {
        this.resourceVersion = metadata.resourceVersion ?? '';
        this.target.setPhase('live');
        return;
      }
    } while (!signal.aborted);
  }

  /** Follows the collection until the server ends the watch. Returns the pause before the next one. */
  private async watch(signal: AbortSignal): Promise<number> {
    const { clock } = this.client.environment;
    const decoder = new WatchDecoder();
    const start = clock.now();
    try {
      await this.client.stream(this.path(), {
        query: {
          ...this.query(),
          watch: true,
          allowWatchBookmarks: true,
          resourceVersion: this.resourceVersion,
          // Random, so that the watches of a page do not all end and start again at the same time.
          timeoutSeconds: 300 + Math.floor(this.client.environment.random() * 300),
        },
        accept: this.representation.accept,
        signal,
        onOpen: () => this.target.setPhase('live'),
        onText: (text) => decoder.push(text).forEach((event) => this.apply(event)),
      });
    } finally {
      if (clock.now() - start >= healthyMs) this.backoff.reset();
    }
    return clock.now() - start >= healthyMs ? 0 : this.backoff.next();
  }

  private apply({ type, object }: WatchEvent): void {
    const { items, columns, metadata } = this.representation.event(object);
    if (columns !== undefined) this.target.setColumns(columns);
    if (type !== 'BOOKMARK') for (const item of items) this.target.change(type, item);
    if (metadata.resourceVersion) this.resourceVersion = metadata.resourceVersion;
  }

  private path(): string {
    return pathOf(this.type, { namespace: this.selection.namespace });
  }

  private query(): Query {
    const { labelSelector, fieldSelector } = this.selection;
    return { ...this.representation.query, labelSelector, fieldSelector };
  }
}
