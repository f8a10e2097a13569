import { createHash } from 'node:crypto';
import { type Resource } from '#api';
import { appendTo, getOrCreate, type KubernetesObject, type Stored } from '#machinery';
import { type KeyValueStore, StoreError, type WatchBatch } from '#store';
import { resourcePrefix } from '../../../../apps/gateway/src/core/cache/cache-feed';
import { resourceKeyPrefix } from '../../../../apps/gateway/src/core/cache/keys';
import { type Kernel, runningProcess } from '../world/kernel';

type AnyObject = Stored<KubernetesObject>;

export interface Change<T extends KubernetesObject = KubernetesObject> {
  readonly key: string;
  readonly revision: number;
  /** Undefined if it was deleted. */
  readonly object: Stored<T> | undefined;
  readonly previous: Stored<T> | undefined;
}

/** Every write that any member of the store has applied. It is the truth with which the checks compare. */
export class Ledger {
  /** An empty store has revision 1. */
  revision = 1;
  /** The member that was the first to apply the last write. That is nearly always Raft's leader. */
  firstWriter: string | undefined;
  private readonly all = createHash('sha256');
  private readonly digests = new Map<number, string>();
  /** By the prefix of the resource, and then by key. */
  private readonly histories = new Map<string, Map<string, Change[]>>();
  private readonly lastChanges = new Map<string, number>();
  private readonly listeners = new Set<(change: Change) => void>();

  constructor(private readonly kernel: Kernel) {}

  /** Covers the time, revision, key and value of each write. */
  digest(): string {
    return this.all.copy().digest('hex');
  }

  /** Watches the member in the running process, from the oldest revision that it has. */
  async follow(store: KeyValueStore): Promise<void> {
    const { compactRevision = 0 } = await store.status();
    store.watch(
      { key: '\0', rangeEnd: '\0', startRevision: Math.max(compactRevision, 0) + 1 },
      {
        onBatch: (batch) => this.record(batch),
        onEnd: (error) => {
          if (!(error instanceof StoreError)) this.kernel.fail('simulation', `a check failed: ${error.message}`);
          else if (error.code !== 'closed') void this.follow(store);
        },
      },
    );
  }

  /** Calls the listener when the ledger has the whole transaction. @returns a function that removes it */
  onAnyChange(listener: (change: Change) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  onChange<T extends KubernetesObject>(
    { group, plural }: Resource<T>,
    listener: (change: Change<T>) => void,
  ): () => void {
    const prefix = resourceKeyPrefix(group, plural);
    return this.onAnyChange((change) => change.key.startsWith(prefix) && listener(change as Change<T>));
  }

  list<T extends KubernetesObject>({ group, plural }: Resource<T>, revision = this.revision): Stored<T>[] {
    const histories = this.histories.get(resourceKeyPrefix(group, plural))?.values() ?? [];
    const objects = [...histories].flatMap(
      (changes) => changes.findLast((one) => one.revision <= revision)?.object ?? [],
    );
    return objects as Stored<T>[];
  }

  /** The revision of the last write to an object of the resource, or 0. */
  findLastChange({ group, plural }: Resource<KubernetesObject>): number {
    return this.lastChanges.get(resourceKeyPrefix(group, plural)) ?? 0;
  }

  private record({ revision, events }: WatchBatch): void {
    if (events.length === 0) return;
    const hash = createHash('sha256');
    for (const { type, kv } of events) hash.update(`${type} ${kv.key} ${kv.value.length} `).update(kv.value);
    const digest = hash.digest('hex');
    if (revision !== this.revision + 1) {
      if (this.digests.get(revision) === digest) return;
      return this.kernel.fail('members-agree', `${runningProcess().name} has another write at revision ${revision}`);
    }
    this.revision = revision;
    this.firstWriter = runningProcess().name;
    this.digests.set(revision, digest);
    this.all.update(`${this.kernel.now} ${revision} ${digest}\n`);
    const changes = events.flatMap(({ type, kv }) => this.apply(kv.key, type === 'put' ? kv.value : undefined) ?? []);
    for (const change of changes) for (const listener of this.listeners) listener(change);
  }

  private apply(key: string, value: Uint8Array | undefined): Change | undefined {
    const { revision } = this;
    const prefix = resourcePrefix(key);
    if (prefix === undefined) {
      this.kernel.trace(() => `write ${revision} ${key}${value ? '' : ' deleted'}`);
      return undefined;
    }
    const histories = getOrCreate(this.histories, prefix, () => new Map<string, Change[]>());
    const object = value && (JSON.parse(Buffer.from(value).toString()) as AnyObject);
    if (object !== undefined) Object.assign(object.metadata, { resourceVersion: String(revision) });
    const change = { key, revision, object, previous: histories.get(key)?.at(-1)?.object };
    this.lastChanges.set(prefix, revision);
    appendTo(histories, key, change);
    this.kernel.trace(() => `write ${revision} ${describeChange(change)}`);
    return change;
  }
}

export function describeChange({ key, object, previous }: Change): string {
  if (object === undefined) return `${key} deleted`;
  if (previous === undefined) return `${key} created with UID ${object.metadata.uid}`;
  return `${key} ${listDifferences(previous, object).join(' ')}`;
}

/** `path=value` for each field that differs, except for those that every write changes. */
export function listDifferences(before: unknown, after: unknown, path = ''): string[] {
  if (before === after || path === '.metadata.managedFields' || path === '.metadata.resourceVersion') return [];
  if (!(before instanceof Object && after instanceof Object)) return [`${path}=${JSON.stringify(after)}`];
  return [...new Set([...Object.keys(before), ...Object.keys(after)])].flatMap((name) =>
    listDifferences(Reflect.get(before, name), Reflect.get(after, name), `${path}.${name}`),
  );
}
