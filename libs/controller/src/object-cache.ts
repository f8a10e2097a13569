import { type DeepReadonly, getOrCreate, isSameList, type KubernetesObject, type Stored, keyOf } from '#machinery';
import { type InformerHandler, type Lister, type Selection } from './informer';

export type CacheChange<T> =
  | { readonly type: 'set'; readonly object: DeepReadonly<T> }
  | { readonly type: 'delete'; readonly object: DeepReadonly<T> };

interface Index<T> {
  readonly values: (object: Stored<T>) => readonly string[];
  /** The objects of each value, by key. The first object of a value needs no map, which saves one for each object in an index of UIDs. */
  readonly buckets: Map<string, Stored<T> | Map<string, Stored<T>>>;
  /** Handlers for the objects of one value. */
  readonly handlers: Map<string, Set<InformerHandler<T>>>;
}

/** `old` is absent for an addition, `object` for a deletion. */
interface Notification<T> {
  readonly old?: Stored<T>;
  readonly object?: Stored<T>;
}

const none: readonly never[] = Object.freeze([]);

/** An informer's objects, indexes and handlers, without any I/O. */
export class ObjectCache<T extends KubernetesObject> implements Lister<T> {
  private readonly objects = new Map<string, Stored<T>>();
  private readonly namespaces = new Map<string, Map<string, Stored<T>>>();
  private readonly indexes = new Map<string, Index<T>>();
  private readonly handlers = new Set<InformerHandler<T>>();

  /** @param onHandlerError called when a handler throws; the other handlers are still called */
  constructor(private readonly onHandlerError: (error: unknown) => void) {}

  get(namespace: string, name: string): Stored<T> | undefined {
    return this.objects.get(namespace === '' ? name : `${namespace}/${name}`);
  }

  list(namespace?: string): readonly Stored<T>[] {
    const objects = namespace === undefined ? this.objects : this.namespaces.get(namespace);
    return objects === undefined ? [] : [...objects.values()];
  }

  byIndex(name: string, value: string): readonly Stored<T>[] {
    const index = this.indexes.get(name);
    if (index === undefined) throw new Error(`no index ${name}`);
    const bucket = index.buckets.get(value);
    if (bucket === undefined) return none;
    return bucket instanceof Map ? [...bucket.values()] : [bucket];
  }

  /** Does nothing if there is an index of that name. */
  addIndex(name: string, values: (object: Stored<T>) => readonly string[]): void {
    if (this.indexes.has(name)) return;
    // An object for which the function throws is left out of this index. It must not keep the others out of the cache.
    const contained = (object: Stored<T>): readonly string[] => {
      try {
        return values(object);
      } catch (error) {
        this.onHandlerError(error);
        return [];
      }
    };
    const index: Index<T> = { values: contained, buckets: new Map(), handlers: new Map() };
    this.indexes.set(name, index);
    for (const [key, object] of this.objects) insert(index, key, object, contained(object));
  }

  addHandler(handler: InformerHandler<T>, only?: Selection): () => void {
    const handlers = only === undefined ? this.handlers : this.handlersOf(only);
    handlers.add(handler);
    const existing = only === undefined ? this.list() : this.byIndex(only.index, only.value);
    for (const object of existing) this.tell(handler, undefined, object);
    return () => {
      handlers.delete(handler);
      if (only !== undefined && handlers.size === 0) this.indexes.get(only.index)?.handlers.delete(only.value);
    };
  }

  /**
   * Applies all changes, then notifies the handlers of each: handlers see the cache as it is after the last change. Changes to the same
   * resourceVersion and deletions of unknown objects are ignored.
   */
  apply(changes: readonly CacheChange<T>[]): void {
    const notifications: Notification<T>[] = [];
    for (const { type, object } of changes as readonly { type: string; object: Stored<T> }[]) {
      const key = keyOf(object);
      const old = this.objects.get(key);
      if (type === 'set') {
        if (old !== undefined && isSameVersion(old, object)) continue;
        this.put(key, object, old);
        if (old !== undefined && old.metadata.uid !== object.metadata.uid) {
          // The object was deleted and recreated between two notifications: that is not an update.
          notifications.push({ old }, { object });
        } else notifications.push(old === undefined ? { object } : { object, old });
      } else if (old !== undefined) {
        this.remove(key, old);
        notifications.push({ old: object });
      }
    }
    // One handler at a time, which keeps its code and data in the processor's caches. A handler that is added meanwhile has seen the
    // new state already.
    for (const handler of [...this.handlers]) {
      for (const { old, object } of notifications) {
        if (this.handlers.has(handler)) this.tell(handler, old, object);
      }
    }
    for (const notification of notifications) this.notifySelective(notification);
  }

  /** Makes the cache equal to a list: objects that are not in the list are deleted. */
  replace(objects: readonly DeepReadonly<T>[]): void {
    const keys = new Set(objects.map((object) => keyOf(object)));
    const gone = [...this.objects].filter(([key]) => !keys.has(key));
    this.apply([
      ...gone.map(([, object]) => ({ type: 'delete' as const, object })),
      ...objects.map((object) => ({ type: 'set' as const, object })),
    ]);
  }

  private put(key: string, object: Stored<T>, old: Stored<T> | undefined): void {
    this.objects.set(key, object);
    getOrCreate(this.namespaces, object.metadata.namespace ?? '', () => new Map()).set(key, object);
    for (const index of this.indexes.values()) {
      const values = index.values(object);
      // Most updates keep their values. Deleting and adding entries would make the maps grow and rehash.
      const before = old === undefined ? values : index.values(old);
      if (!isSameList(before, values)) withdraw(index, key, before);
      insert(index, key, object, values, old);
    }
  }

  private remove(key: string, old: Stored<T>): void {
    this.objects.delete(key);
    const namespace = old.metadata.namespace ?? '';
    const bucket = this.namespaces.get(namespace);
    bucket?.delete(key);
    if (bucket?.size === 0) this.namespaces.delete(namespace);
    for (const index of this.indexes.values()) withdraw(index, key, index.values(old));
  }

  /** Notifies the handlers that are registered for a single index value, such as the pods of one node. */
  private notifySelective({ old, object }: Notification<T>): void {
    for (const { values, handlers } of this.indexes.values()) {
      if (handlers.size === 0) continue;
      const before = old === undefined ? [] : values(old);
      const after = object === undefined ? [] : values(object);
      for (const value of new Set([...before, ...after])) {
        const [was, is] = [before.includes(value) ? old : undefined, after.includes(value) ? object : undefined];
        for (const handler of handlers.get(value) ?? []) this.tell(handler, was, is);
      }
    }
  }

  private handlersOf({ index: name, value }: Selection): Set<InformerHandler<T>> {
    const index = this.indexes.get(name);
    if (index === undefined) throw new Error(`no index ${name}`);
    return getOrCreate(index.handlers, value, () => new Set());
  }

  private tell(handler: InformerHandler<T>, old: Stored<T> | undefined, object: Stored<T> | undefined): void {
    try {
      if (object === undefined) {
        if (old !== undefined) handler.onDelete?.(old);
      } else if (old === undefined) handler.onAdd?.(object);
      else handler.onUpdate?.(object, old);
    } catch (error) {
      this.onHandlerError(error);
    }
  }
}

function isSameVersion(a: DeepReadonly<KubernetesObject>, b: DeepReadonly<KubernetesObject>): boolean {
  const version = a.metadata?.resourceVersion;
  return version !== undefined && version === b.metadata?.resourceVersion && a.metadata?.uid === b.metadata.uid;
}

function insert<T extends KubernetesObject>(
  { buckets }: Index<T>,
  key: string,
  object: Stored<T>,
  values: readonly string[],
  old?: Stored<T>,
): void {
  for (const value of values) {
    const bucket = buckets.get(value);
    if (bucket === undefined || bucket === old) buckets.set(value, object);
    else if (bucket instanceof Map) bucket.set(key, object);
    else buckets.set(value, new Map([[keyOf(bucket), bucket]]).set(key, object));
  }
}

function withdraw<T extends KubernetesObject>({ buckets }: Index<T>, key: string, values: readonly string[]): void {
  for (const value of values) {
    const bucket = buckets.get(value);
    if (bucket === undefined) continue;
    if (bucket instanceof Map) bucket.delete(key);
    if (bucket instanceof Map ? bucket.size === 0 : keyOf(bucket) === key) buckets.delete(value);
  }
}
