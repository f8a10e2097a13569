import { busObjectsPath, busReplayPath, type BusMessage, type ObjectEvent, type ObjectPage } from '#bus';
import { type ObjectClient, withQuery } from '#client';
import {
  backoffMs,
  type Clock,
  type DeepReadonly,
  deepFreeze,
  delay,
  errorMessage,
  hasReason,
  type KubernetesObject,
  type Stored,
} from '#machinery';

/** One change of one object. */
export interface Change<T extends KubernetesObject = KubernetesObject> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  /** The store's revision of the change, or of the list that has shown it. */
  readonly revision: number;
  /** For `DELETED`, the last state that is known. */
  readonly object: Stored<T>;
  /** The object of its last event. Undefined for `ADDED`. */
  readonly previous: Stored<T> | undefined;
  /**
   * True for the objects that existed when the subscription began. Also true for the differences that a subscriber finds when it was behind for so long that
   * the single changes are gone.
   */
  readonly isListed: boolean;
}

export interface ChangeStreamOptions {
  readonly subject: string;
  /** Leaves out the objects of other namespaces. */
  readonly namespace?: string;
  readonly client: Pick<ObjectClient, 'raw'>;
  readonly clock: Clock;
  /** Gets a sentence for each failure that the stream recovers from. */
  readonly onProblem: (message: string) => void;
  /** Called when the reader has had all objects of a list. */
  readonly onListed?: () => void;
}

type AnyObject = Stored<KubernetesObject>;

/** Messages beyond this are dropped while the reader is busy. A replay brings their events later. */
const maximumQueuedBytes = 16 << 20;
const historyIsGone =
  'some changes are too old to replay, or the cluster was restored; the differences to its present state follow';
const retryDelays = { firstMs: 250, maxMs: 10_000 };

/**
 * Turns the messages of one subject into changes: first the existing objects, then each change once and in order. Messages may be lost or
 * repeated. It requests what is missing from the API, and keeps the last state of each object.
 */
export class ChangeStream {
  private queue: { readonly message: BusMessage; readonly bytes: number }[] = [];
  private queuedBytes = 0;
  private hasReceived = false;
  private wake: (() => void) | undefined;
  /** By UID. */
  private readonly objects = new Map<string, AnyObject>();
  /** The reader has had all changes up to this revision. Undefined: a list is needed. */
  private revision: number | undefined;
  /** The revision at which the subscription has begun. The first list is of that time, so that all later changes are reported as such. */
  private beganAt: number | undefined;

  constructor(private readonly options: ChangeStreamOptions) {}

  /** @param bytes the size of the encoded message */
  receive(message: BusMessage, bytes: number): void {
    if (!this.hasReceived) this.beganAt = message.prev;
    this.hasReceived = true;
    if (this.queuedBytes > maximumQueuedBytes) {
      this.queue = [];
      this.queuedBytes = 0;
    }
    this.queue.push({ message, bytes });
    this.queuedBytes += bytes;
    this.wake?.();
  }

  /** Yields changes until the signal aborts, as fast as the reader takes them. Failed requests are repeated. Call it once. */
  async *read(signal: AbortSignal): AsyncGenerator<Change> {
    const { clock, subject, onProblem } = this.options;
    signal.addEventListener('abort', () => this.wake?.(), { once: true });
    let failures = 0;
    while (!signal.aborted) {
      try {
        for (const change of await this.step()) {
          if (signal.aborted) return;
          yield change;
        }
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        onProblem(`cannot read ${subject}, and will try again: ${errorMessage(error)}`);
        await delay(clock, backoffMs(failures, retryDelays, Math.random), signal).catch(() => undefined);
        failures++;
      }
    }
  }

  /** Makes a list or a replay, takes a message, or waits for one. */
  private async step(): Promise<Iterable<Change>> {
    const { revision } = this;
    if (revision === undefined && this.hasReceived) return this.compareWith(await this.list());
    const [next] = this.queue;
    if (revision === undefined || next === undefined) {
      await new Promise<void>((resolve) => (this.wake = resolve));
      return [];
    }
    const { message, bytes } = next;
    if (message.prev > revision) {
      const replayed = await this.replay(revision);
      // The gateway that has responded lags behind the one that has sent the message.
      if (this.revision === revision) await delay(this.options.clock, retryDelays.firstMs);
      return replayed;
    }
    // A new subscription starts at an older revision than the reader's if the gateway's cache lags, or if the store was restored.
    // In the second case the replay fails with Expired, which causes a new list.
    const isInThePast = message.prev === message.rev && message.rev < revision;
    const changes = isInThePast ? await this.replay(revision) : this.apply(message, revision);
    if (this.queue[0] === next) {
      this.queue.shift();
      this.queuedBytes -= bytes;
    }
    return changes;
  }

  private async replay(after: number): Promise<Change[]> {
    try {
      return this.apply(await this.get<BusMessage>(busReplayPath, { after }), after);
    } catch (error) {
      if (!hasReason(error, 'Expired')) throw error;
      // The same sentence for all subjects, so that a reader of many can print it once.
      this.options.onProblem(historyIsGone);
      this.revision = undefined;
      return [];
    }
  }

  private apply({ rev, events }: BusMessage, after: number): Change[] {
    this.revision = Math.max(after, rev);
    const wanted = events.filter(({ revision, object }) => revision > after && this.isWanted(object));
    return wanted.map((event) => this.record(event, false));
  }

  private isWanted({ metadata }: DeepReadonly<KubernetesObject>): boolean {
    const { namespace } = this.options;
    return namespace === undefined || metadata?.namespace === namespace;
  }

  private async list(): Promise<ObjectPage> {
    const query = { at: this.beganAt, namespace: this.options.namespace };
    const objects: DeepReadonly<KubernetesObject>[] = [];
    let page: ObjectPage | undefined;
    try {
      do {
        page = await this.get<ObjectPage>(busObjectsPath, { ...query, continue: page?.continue });
        objects.push(...page.objects);
      } while (page.continue !== undefined);
    } catch (error) {
      // That revision was compacted, or the store was restored to an earlier one. The next attempt lists the latest state.
      if (hasReason(error, 'Expired') || hasReason(error, 'Timeout')) this.beganAt = undefined;
      throw error;
    }
    this.beganAt = undefined;
    return { rev: page.rev, objects };
  }

  /** The changes that lead from the known objects to a list. Deletions come first, because a name may have been used again. */
  private *compareWith({ rev: revision, objects }: ObjectPage): Generator<Change> {
    const listed = new Map(objects.map((object) => [object.metadata?.uid ?? '', object]));
    for (const [uid, object] of this.objects)
      if (!listed.has(uid)) yield this.record({ type: 'DELETED', revision, object }, true);
    for (const [uid, object] of listed) {
      const known = this.objects.get(uid);
      if (known?.metadata.resourceVersion === object.metadata?.resourceVersion) continue;
      yield this.record({ type: known === undefined ? 'ADDED' : 'MODIFIED', revision, object }, true);
    }
    this.revision = revision;
    this.options.onListed?.();
  }

  private record({ type, revision, object }: ObjectEvent, isListed: boolean): Change {
    // The reader must not change what is kept here.
    const stored = deepFreeze(object) as AnyObject;
    const previous = this.objects.get(stored.metadata.uid);
    if (type === 'DELETED') this.objects.delete(stored.metadata.uid);
    else this.objects.set(stored.metadata.uid, stored);
    return { type, revision, object: stored, previous, isListed };
  }

  private async get<T>(path: string, query: Record<string, string | number | undefined>): Promise<T> {
    const { client, subject } = this.options;
    return (await client.raw({ method: 'GET', path: withQuery(path, { subject, ...query }) })) as T;
  }
}
