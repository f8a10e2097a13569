import { formatGroupVersion, type Resource } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, ignoring, type KubernetesObject, type ObjectKey, type Stored } from '#machinery';
import { type DeletionOptions, type WaitOptions, type WatchOptions } from './options';
import { type Watch } from './watch';

/** Some fields of an object, at any depth. */
export type Fields<T> = T extends readonly (infer Item)[]
  ? readonly Fields<Item>[]
  : T extends object
    ? { readonly [Key in keyof T]?: Fields<T[Key]> }
    : T;

type Selectors = Pick<WatchOptions, 'labelSelector' | 'fieldSelector'>;
type Condition<T> = string | ((object: DeepReadonly<T>) => boolean | Promise<boolean>);
type Ref = ObjectKey & { readonly apiVersion: string; readonly kind: string };

/** The methods of `Cluster` that this client needs. */
interface ClusterCalls<T> {
  readonly client: ObjectClient;
  apply(object: object): Promise<unknown[]>;
  delete(ref: Ref, options: DeletionOptions): Promise<void>;
  waitFor(ref: Ref, condition: Condition<T>, options: WaitOptions): Promise<unknown>;
  watch(resource: Resource<T>, options: WatchOptions): Promise<Watch<T>>;
}

/** The objects of one resource in one namespace, by name and with their type. Calls reject with `ApiError`. */
export class ResourceClient<T extends KubernetesObject> {
  constructor(
    private readonly cluster: ClusterCalls<T>,
    private readonly resource: Resource<T>,
    private readonly namespace: string,
  ) {}

  /** As `cluster.apply`: fields that an earlier `apply` had, and this one lacks, are removed. */
  async apply(name: string, fields: Fields<T>): Promise<Stored<T>> {
    const { apiVersion, kind, ...key } = this.refTo(name);
    const given = fields as KubernetesObject;
    const [applied] = await this.cluster.apply({ ...given, apiVersion, kind, metadata: { ...given.metadata, ...key } });
    return applied as Stored<T>;
  }

  get(name: string): Promise<Stored<T>> {
    return this.cluster.client.get(this.resource, this.refTo(name)) as Promise<Stored<T>>;
  }

  /** As `get`, but resolves with undefined if the object does not exist. */
  find(name: string): Promise<Stored<T> | undefined> {
    return ignoring(this.get(name), 'NotFound');
  }

  async list(selectors: Selectors = {}): Promise<Stored<T>[]> {
    const { items } = await this.cluster.client.list(this.resource, { ...selectors, namespace: this.namespace });
    return items as Stored<T>[];
  }

  /** A JSON merge patch: other fields stay, and arrays are replaced. */
  patch(name: string, fields: Fields<T>): Promise<Stored<T>> {
    return this.cluster.client.patch(this.resource, this.refTo(name), 'merge', fields) as Promise<Stored<T>>;
  }

  /** As `patch`, for a test that plays the controller of the resource. */
  patchStatus(name: string, status: T extends { status?: infer Status } ? Fields<Status> : never): Promise<Stored<T>> {
    const options = { subresource: 'status' };
    const patched = this.cluster.client.patch(this.resource, this.refTo(name), 'merge', { status }, options);
    return patched as Promise<Stored<T>>;
  }

  delete(name: string, options: Omit<DeletionOptions, 'namespace'> = {}): Promise<void> {
    return this.cluster.delete(this.refTo(name), options);
  }

  waitFor(name: string, condition: 'deleted', options?: Omit<WaitOptions, 'namespace'>): Promise<undefined>;
  waitFor(name: string, condition: Condition<T>, options?: Omit<WaitOptions, 'namespace'>): Promise<Stored<T>>;
  waitFor(name: string, condition: Condition<T>, options: WaitOptions = {}): Promise<unknown> {
    return this.cluster.waitFor(this.refTo(name), condition, options);
  }

  watch(options: Omit<WatchOptions, 'namespace'> = {}): Promise<Watch<T>> {
    return this.cluster.watch(this.resource, { ...options, namespace: this.namespace });
  }

  private refTo(name: string): Ref {
    const { group, version, kind, namespaced } = this.resource;
    return { apiVersion: formatGroupVersion(group, version), kind, namespace: namespaced ? this.namespace : '', name };
  }
}
