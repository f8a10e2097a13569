import { type KubernetesObject, type Stored } from '#machinery';
import { type Resource } from '#api';
import { type Projection } from './projection';

/** Reads an informer's cache synchronously. Objects may be out of date and must not be modified. */
export interface Lister<T> {
  get(namespace: string, name: string): Stored<T> | undefined;
  /** All objects, or the objects of one namespace. Order is unspecified. */
  list(namespace?: string): readonly Stored<T>[];
  /** Objects for which the named index function returned `value`. */
  byIndex(index: string, value: string): readonly Stored<T>[];
}

/** Level-triggered notifications: intermediate states may be skipped, the last state is always delivered. Must not throw. */
export interface InformerHandler<T> {
  onAdd?(object: Stored<T>): void;
  onUpdate?(object: Stored<T>, old: Stored<T>): void;
  onDelete?(object: Stored<T>): void;
}

/** Selects the objects that `byIndex(index, value)` returns. */
export interface Selection {
  readonly index: string;
  readonly value: string;
}

/** A local, eventually consistent copy of one resource, or of the objects that match a field selector. */
export interface Informer<T extends KubernetesObject> {
  readonly resource: Resource<T>;
  readonly lister: Lister<T>;
  /** Whether the cache has only some fields of each object. */
  readonly isPartial?: boolean;
  /** True once the first list is applied. */
  hasSynced(): boolean;
  /** Store revision that the cache has reached. */
  revision(): number;
  /** Resolves when the cache has reached `revision` (0: first sync); rejects when the informer stops. */
  waitFor(revision: number): Promise<void>;
  /**
   * Existing objects arrive as adds. Returns a function that removes the handler.
   * @param only restricts the handler to these objects. One that enters or leaves the selection arrives as an add or a delete. The index must
   * exist. With thousands of such handlers, a change still only costs those that it concerns.
   */
  addHandler(handler: InformerHandler<T>, only?: Selection): () => void;
  /** Adds an index, at any time. @param values returns the values under which `byIndex` finds an object */
  addIndex(name: string, values: (object: Stored<T>) => readonly string[]): void;
}

/** Shared informers, one per resource and selector. They start on first use and stop with the factory. */
export interface InformerFactory {
  informer<T extends KubernetesObject>(
    resource: Resource<T>,
    options?: { readonly fieldSelector?: string },
  ): Informer<T>;
  /** Resolves when every informer requested so far has synced and reached `revision` (default 0). */
  synced(revision?: number): Promise<void>;
  /**
   * A factory for temporary use: it shares the informers that this one has, and its `stop` ends only the others. All of its objects are
   * complete, even if the caches of this factory keep only some fields.
   * @param projections what its own informers keep of some resources; shared ones may have more
   */
  temporary(projections?: readonly Projection[]): InformerFactory;
  stop(): Promise<void>;
}
