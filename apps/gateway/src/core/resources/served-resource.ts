import { type ResourceDefinition, formatGroupVersion } from '#api';
import { type FieldSelectorGetter, type RemoteConversion, type ResourceStrategy } from '#kinds';
import {
  type DeepReadonly,
  getOrCreate,
  type GroupKind,
  type GroupResource,
  type KubernetesObject,
  type StructSchema,
  jsonEquals,
  type VersionView,
} from '#machinery';
import { type ResourceCache } from '../cache/resource-cache';
import { namespacePrefix, objectKey } from '../cache/keys';
import { type VersionedObject, versioned } from '../cache/versioned-object';
import { type ConvertedObjects } from './converted-objects';

/** A resource in one API version: its definition, behaviour and cache. */
export class ServedResource {
  readonly apiVersion: string;
  readonly groupResource: GroupResource;
  readonly groupKind: GroupKind;
  private readonly converted = new WeakMap<VersionedObject, VersionedObject>();
  /** Conversions by a webhook that have not ended. */
  private readonly converting = new WeakMap<VersionedObject, Promise<void>>();

  constructor(
    readonly definition: ResourceDefinition,
    readonly strategy: ResourceStrategy,
    readonly schema: StructSchema,
    readonly cache: ResourceCache,
    /** All API versions that serve the objects in `cache`, including this one. */
    private readonly siblings: readonly ServedResource[] = [],
  ) {
    this.apiVersion = formatGroupVersion(definition.group, definition.version);
    this.groupResource = { group: definition.group, resource: strategy.nameInErrors ?? definition.plural };
    // Errors name the kind in which the object is stored.
    const { group, kind } = strategy.conversion?.storage ?? definition;
    this.groupKind = { group, kind };
  }

  /** The same resource in other API versions. */
  get otherVersions(): readonly ServedResource[] {
    return this.siblings.filter((sibling) => sibling !== this);
  }

  /** Whether a CustomResourceDefinition defines the resource. */
  get isCustom(): boolean {
    return this.schema.unstructured === true;
  }

  /**
   * The store key of an object.
   * @param namespace ignored for cluster-scoped resources, since requests for a Namespace have its name here
   */
  key(namespace: string, name: string): string {
    return objectKey(this.cache.prefix, this.definition.namespaced ? namespace : '', name);
  }

  /** Key prefix of all objects, or of those in a namespace. */
  keyPrefix(namespace: string): string {
    return namespacePrefix(this.cache.prefix, this.definition.namespaced ? namespace : '');
  }

  hasSubresource(name: string): boolean {
    return this.definition.subresources.some((subresource) => subresource.name === name);
  }

  /**
   * Converts a stored object to this version, without the encoded bytes that `serve` adds. Shares parts with the
   * argument. Objects that only a webhook can convert stay in the version in which they are stored.
   */
  show(stored: DeepReadonly<KubernetesObject>): DeepReadonly<KubernetesObject> {
    const { conversion } = this.strategy;
    if (conversion === undefined || this.isCurrent(stored) || this.isForeign(stored)) return stored;
    return conversion.fromStorage(stored);
  }

  private isCurrent({ apiVersion }: DeepReadonly<KubernetesObject>): boolean {
    return apiVersion === this.apiVersion && this.strategy.conversion?.normalizes !== true;
  }

  /** Whether only a webhook can convert the object to this version. */
  private isForeign({ apiVersion }: DeepReadonly<KubernetesObject>): boolean {
    return this.strategy.conversion?.webhook !== undefined && apiVersion !== this.apiVersion;
  }

  /**
   * Lets the conversion webhook convert stored objects, so that `serve` can return them.
   * @returns undefined if no object needs it. Rejects with an `ApiError` if the webhook fails
   */
  prepare(objects: readonly VersionedObject[]): Promise<void> | undefined {
    const webhook = this.strategy.conversion?.webhook;
    if (webhook === undefined) return undefined;
    const foreign = objects.filter((stored) => this.isForeign(stored.object) && !this.converted.has(stored));
    if (foreign.length === 0) return undefined;
    const pending = new Set(foreign.flatMap((stored) => this.converting.get(stored) ?? []));
    const missing = foreign.filter((stored) => !this.converting.has(stored));
    if (missing.length > 0) pending.add(this.convert(webhook, missing));
    return Promise.all(pending).then(() => undefined);
  }

  private convert(webhook: RemoteConversion, missing: readonly VersionedObject[]): Promise<void> {
    const conversion = webhook
      .convert(
        missing.map(({ object }) => object),
        this.apiVersion,
      )
      .then((objects) => {
        missing.forEach((stored, index) => {
          const object = objects[index];
          if (object !== undefined) this.converted.set(stored, versioned(stored.key, object, stored.revision));
        });
      })
      .finally(() => missing.forEach((stored) => this.converting.delete(stored)));
    for (const stored of missing) this.converting.set(stored, conversion);
    return conversion;
  }

  /** Whether `serve` works without `prepare`. */
  isPrepared(stored: VersionedObject): boolean {
    return !this.isForeign(stored.object) || this.converted.has(stored);
  }

  /** Converts a stored object to this version. Call `prepare` before. */
  serve(stored: VersionedObject): VersionedObject {
    const { conversion } = this.strategy;
    if (conversion === undefined || this.isCurrent(stored.object)) return stored;
    return getOrCreate(this.converted, stored, () => {
      if (this.isForeign(stored.object)) throw new TypeError(`${stored.key} was not prepared for ${this.apiVersion}`);
      const object = conversion.fromStorage(stored.object);
      return jsonEquals(object, stored.object) ? stored : versioned(stored.key, object, stored.revision);
    });
  }

  /** `prepare` and `serve`. Asynchronous only if a webhook converts the object. */
  read(stored: VersionedObject): VersionedObject | Promise<VersionedObject> {
    const pending = this.prepare([stored]);
    return pending === undefined ? this.serve(stored) : pending.then(() => this.serve(stored));
  }

  /** Converts an object of this version for storage. Asynchronous only if a webhook does it. */
  store(object: KubernetesObject): KubernetesObject | Promise<KubernetesObject> {
    const { conversion } = this.strategy;
    if (conversion === undefined) return object;
    const { group, version } = conversion.storage;
    const apiVersion = formatGroupVersion(group, version);
    if (conversion.webhook === undefined || apiVersion === this.apiVersion) return conversion.toStorage(object);
    return convertOne(conversion.webhook, object, apiVersion);
  }

  /** Converts an object of this version to another one that is served. */
  async convertTo(
    target: ServedResource,
    object: DeepReadonly<KubernetesObject>,
  ): Promise<DeepReadonly<KubernetesObject>> {
    if (target === this) return object;
    const webhook = this.strategy.conversion?.webhook;
    return webhook === undefined ? this.translate(target, object) : convertOne(webhook, object, target.apiVersion);
  }

  private translate(target: ServedResource, object: DeepReadonly<KubernetesObject>): DeepReadonly<KubernetesObject> {
    const stored = this.strategy.conversion?.toStorage(object) ?? object;
    return target.strategy.conversion?.fromStorage(stored) ?? stored;
  }

  /**
   * Converts this version's objects to another version, in which field managers may be recorded.
   * @param converted the conversions by webhooks
   */
  viewIn(apiVersion: string, converted: ConvertedObjects): VersionView | undefined {
    const sibling = this.siblings.find((candidate) => candidate.apiVersion === apiVersion);
    if (sibling === undefined) return undefined;
    const webhook = this.strategy.conversion?.webhook;
    const convertUnpruned: VersionView['convert'] = (object) => {
      if (webhook === undefined) return { ...object, apiVersion };
      const convert = () => convertOne(webhook.unpruned, object, apiVersion);
      return converted.get(object, `${apiVersion} unpruned`, convert) as typeof object;
    };
    return {
      schema: sibling.schema,
      convertUnpruned: this.isCustom ? convertUnpruned : undefined,
      convert: (object) => {
        if (webhook === undefined) return this.translate(sibling, object);
        // The state before a creation.
        if ((object.metadata?.name ?? '') === '') return { ...object, apiVersion };
        return converted.get(object, apiVersion, () => convertOne(webhook, object, apiVersion)) as typeof object;
      },
    };
  }

  fieldGetter(field: string): FieldSelectorGetter<KubernetesObject> | undefined {
    if (field === 'metadata.name') return (object) => object.metadata?.name ?? '';
    if (field === 'metadata.namespace' && this.definition.namespaced) {
      return (object) => object.metadata?.namespace ?? '';
    }
    const selectors = this.strategy.fieldSelectors ?? {};
    return Object.hasOwn(selectors, field) ? selectors[field] : undefined;
  }

  fieldValue(field: string, object: DeepReadonly<KubernetesObject>): string {
    return this.fieldGetter(field)?.(object) ?? '';
  }
}

async function convertOne(
  webhook: Pick<RemoteConversion, 'convert'>,
  object: DeepReadonly<KubernetesObject>,
  apiVersion: string,
): Promise<KubernetesObject> {
  const [converted] = await webhook.convert([object], apiVersion);
  if (converted === undefined) throw new TypeError('a conversion has no result');
  return converted;
}
