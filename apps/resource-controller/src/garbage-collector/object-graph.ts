import {
  allResources,
  type CustomResourceDefinition,
  customResources,
  findKind,
  parseGroupVersion,
  type ResourceDefinition,
  resources,
} from '#api';
import { deepEqualSemantic, type Informer, type TemporaryWatches, type Watches } from '#controller';
import { type DeepReadonly, type KubernetesObject, type OwnerReference, type Stored } from '#machinery';
import { collectableResources } from '../collectable-resources';

type ReadonlyObject = DeepReadonly<KubernetesObject>;
export type Reference = DeepReadonly<OwnerReference>;

export interface ObjectNode {
  readonly resource: ResourceDefinition;
  readonly object: ReadonlyObject;
}

const OWNER = 'gc/owner';
const UID = 'gc/uid';

/**
 * Owners and dependents of every kind that can be collected. The graph stores no edges: it looks up the UIDs of ownerReferences
 * in the informers' indexes, so that it always agrees with the caches.
 */
export class ObjectGraph {
  private readonly informers = new Map<ResourceDefinition, Informer<KubernetesObject>>();
  /** The resources of which an object with an owner has been reported. Most kinds never have one. */
  private readonly withOwners = new Set<ResourceDefinition>();
  /** The custom resource of each CRD, in one version. */
  private readonly custom = new Map<
    string,
    { readonly resource: ResourceDefinition; readonly part: TemporaryWatches }
  >();

  /** Watches all kinds. A change enqueues the object itself, owners that wait for it, and the dependents that it may leave behind. */
  watch(watches: Watches): void {
    for (const resource of collectableResources()) this.watchResource(resource, watches);
    watches.handler(resources.customResourceDefinitions, {
      onAdd: (crd) => this.follow(crd, watches),
      onUpdate: (crd) => this.follow(crd, watches),
      onDelete: ({ metadata }) => this.forget(metadata.name),
    });
  }

  /** The resource of the reference's kind; undefined if this server does not serve it. */
  ownerResource({ apiVersion, kind }: Reference): ResourceDefinition | undefined {
    const { group, version } = parseGroupVersion(apiVersion);
    const all = [...allResources, ...[...this.custom.values()].map(({ resource }) => resource)];
    return findKind(group, version, kind) ?? all.find((resource) => resource.group === group && resource.kind === kind);
  }

  private watchResource(resource: ResourceDefinition, watches: Watches): void {
    const informer = watches.mapped<KubernetesObject>(
      resource,
      (object, old) => this.affectedKeys(resource, object, old),
      changesRelations,
    );
    informer.addIndex(OWNER, (object) => object.metadata.ownerReferences?.map((reference) => reference.uid) ?? []);
    informer.addIndex(UID, (object) => [object.metadata.uid]);
    this.informers.set(resource, informer);
  }

  private follow(crd: Stored<CustomResourceDefinition>, watches: Watches): void {
    const name = crd.metadata.name;
    const served = customResources(crd);
    const old = this.custom.get(name)?.resource;
    const isSame = ({ version, kind }: ResourceDefinition): boolean => version === old?.version && kind === old.kind;
    if (served.some(isSame)) return;
    this.forget(name);
    const [resource] = served;
    if (resource === undefined) return;
    const part = watches.temporary();
    this.custom.set(name, { resource, part });
    this.watchResource(resource, part.watches);
  }

  private forget(name: string): void {
    const found = this.custom.get(name);
    if (found === undefined) return;
    this.custom.delete(name);
    this.informers.delete(found.resource);
    this.withOwners.delete(found.resource);
    void found.part.stop();
  }

  find(key: string): ObjectNode | undefined {
    const [groupPlural = '', namespace = '', name = ''] = key.split('|');
    for (const [resource, informer] of this.informers) {
      if (!groupPlural.startsWith(resource.plural) || groupPlural !== `${resource.plural}.${resource.group}`) continue;
      const object = informer.lister.get(namespace, name);
      return object === undefined ? undefined : { resource, object };
    }
    return undefined;
  }

  findByUid(uid: string): ObjectNode | undefined {
    for (const [resource, informer] of this.informers) {
      const object = informer.lister.byIndex(UID, uid)[0];
      if (object !== undefined) return { resource, object };
    }
    return undefined;
  }

  /** Objects with a valid reference to the owner (`refersTo`). */
  dependentsOf(owner: ObjectNode): ObjectNode[] {
    return this.namersOf(owner).filter((dependent) => referencesTo(owner, dependent.object).length > 0);
  }

  /** The dependents that the owner's foreground deletion waits for. */
  blockingDependentsOf(owner: ObjectNode): ObjectNode[] {
    return this.namersOf(owner).filter((dependent) =>
      referencesTo(owner, dependent.object).some((reference) => reference.blockOwnerDeletion === true),
    );
  }

  /** Objects that name the owner's UID, whether or not the rest of the reference fits. */
  private namersOf({ object }: ObjectNode, among: Iterable<ResourceDefinition> = this.informers.keys()): ObjectNode[] {
    const dependents: ObjectNode[] = [];
    for (const resource of among) {
      for (const dependent of this.informers.get(resource)?.lister.byIndex(OWNER, object.metadata?.uid ?? '') ?? [])
        dependents.push({ resource, object: dependent });
    }
    return dependents;
  }

  private affectedKeys(resource: ResourceDefinition, object: ReadonlyObject, old?: ReadonlyObject): string[] {
    const node: ObjectNode = { resource, object };
    const { metadata } = object;
    const isTerminating = metadata?.deletionTimestamp !== undefined;
    const keys: string[] = [];
    if (metadata?.ownerReferences !== undefined) this.withOwners.add(resource);
    if (((isTerminating ? metadata.finalizers : metadata?.ownerReferences) ?? []).length > 0) keys.push(nodeKey(node));
    // An owner in foreground deletion may have waited for this object, or for a reference that it no longer has.
    for (const reference of [...(metadata?.ownerReferences ?? []), ...(old?.metadata?.ownerReferences ?? [])]) {
      const owner = reference.blockOwnerDeletion === true ? this.findByUid(reference.uid) : undefined;
      if (owner?.object.metadata?.deletionTimestamp !== undefined) keys.push(nodeKey(owner));
    }
    const isDeleted =
      this.informers.get(resource)?.lister.get(metadata?.namespace ?? '', metadata?.name ?? '') === undefined;
    if (isTerminating || isDeleted) keys.push(...this.dependentsOf(node).map(nodeKey));
    // Caches are not in step: references to this object may have been seen first, and may be wrong. A dependent that has not been
    // reported yet will enqueue itself.
    else if (old === undefined) keys.push(...this.namersOf(node, this.withOwners).map(nodeKey));
    return keys;
  }
}

/** Most updates change neither ownership nor deletion and are ignored. */
function changesRelations(object: ReadonlyObject, old: ReadonlyObject): boolean {
  const relations = ({ metadata }: ReadonlyObject): unknown => [
    metadata?.uid,
    metadata?.deletionTimestamp,
    metadata?.ownerReferences ?? [],
    metadata?.finalizers ?? [],
  ];
  return !deepEqualSemantic(relations(object), relations(old));
}

export function nodeKey({ resource, object }: ObjectNode): string {
  return `${resource.plural}.${resource.group}|${object.metadata?.namespace ?? ''}|${object.metadata?.name ?? ''}`;
}

/** The object's valid references to the owner. */
export function referencesTo(owner: ObjectNode, object: ReadonlyObject): Reference[] {
  return object.metadata?.ownerReferences?.filter((reference) => refersTo(reference, object, owner)) ?? [];
}

/**
 * Whether an ownerReference of `dependent` is valid for `owner`: UID, name, group and kind are the owner's, and a namespaced owner is in
 * the dependent's namespace. The version may differ.
 */
export function refersTo(reference: Reference, dependent: ReadonlyObject, owner: ObjectNode): boolean {
  const { uid, name } = owner.object.metadata ?? {};
  return (
    reference.uid === uid &&
    reference.name === name &&
    reference.kind === owner.resource.kind &&
    parseGroupVersion(reference.apiVersion).group === owner.resource.group &&
    isInReach(dependent, owner)
  );
}

/** Namespaced objects can only own objects of their namespace. */
export function isInReach(dependent: ReadonlyObject, { resource, object }: ObjectNode): boolean {
  return !resource.namespaced || object.metadata?.namespace === dependent.metadata?.namespace;
}
