import { formatGroupVersion, type ResourceDefinition } from '#api';
import { type DeleteOptions, type ObjectClient } from '#client';
import {
  type EventRecorder,
  InjectClient,
  InjectRecorder,
  InjectWatches,
  KeyReconciler,
  type Watches,
  removeFinalizer,
} from '#controller';
import { type DeepReadonly, hasFinalizer, type KubernetesObject, ignoring, objectKey } from '#machinery';
import {
  isInReach,
  nodeKey,
  type ObjectNode,
  ObjectGraph,
  type Reference,
  referencesTo,
  refersTo,
} from './object-graph';

const ORPHAN = 'orphan';
const FOREGROUND = 'foregroundDeletion';

interface Owners {
  /** Exist and stay. */
  readonly solid: Reference[];
  /** Do not exist, or are not what the reference says. */
  readonly dangling: Reference[];
  /** In foreground deletion: they wait for their dependents. */
  readonly waiting: Reference[];
}

/**
 * Deletes objects whose owners are all gone, and carries out the finalizers `foregroundDeletion` and `orphan`. Keys are
 * `resource.group|namespace|name`.
 *
 * Caches of different kinds are not in step: an owner that the cache lacks is looked up in the API before anything is deleted.
 */
@KeyReconciler({ name: 'garbage_collector', workers: 20 })
export class GarbageCollectorReconciler implements KeyReconciler {
  private readonly graph = new ObjectGraph();

  constructor(
    @InjectClient('generic-garbage-collector') private readonly client: ObjectClient,
    @InjectRecorder('garbage-collector-controller', 'generic-garbage-collector')
    private readonly recorder: EventRecorder,
    @InjectWatches() private readonly watches: Watches,
  ) {
    this.graph.watch(watches);
  }

  async reconcile(key: string): Promise<void> {
    const node = this.graph.find(key);
    if (node === undefined) return;
    if (node.object.metadata?.deletionTimestamp !== undefined) {
      if (hasFinalizer(node.object, ORPHAN)) return this.orphanDependents(node);
      if (hasFinalizer(node.object, FOREGROUND)) return this.awaitDependents(node);
      return;
    }
    await this.collect(node);
  }

  private async collect(node: ObjectNode): Promise<void> {
    const references = node.object.metadata?.ownerReferences ?? [];
    if (references.length === 0) return;
    const owners = await this.classify(node, references);
    if (owners === undefined) return;
    if (owners.solid.length > 0) {
      // A waiting owner would wait for ever: this object stays.
      const lost = [...owners.dangling, ...owners.waiting];
      if (lost.length > 0) await this.dropReferences(node, lost);
      return;
    }
    const hasDependents = owners.waiting.length > 0 && this.graph.dependentsOf(node).length > 0;
    await this.remove(node, hasDependents ? 'Foreground' : policyOf(node.object));
  }

  /** Deletes the dependents of an owner in foreground deletion, and releases the owner once none blocks it. */
  private async awaitDependents(owner: ObjectNode): Promise<void> {
    for (const dependent of this.graph.dependentsOf(owner)) {
      if (dependent.object.metadata?.deletionTimestamp === undefined) this.watches.queue.add(nodeKey(dependent));
    }
    const isBlocked = this.graph
      .blockingDependentsOf(owner)
      .some((dependent) => !this.waitsFor(dependent, nodeKey(owner)));
    if (!isBlocked) await this.release(owner, FOREGROUND);
  }

  /** Whether an object in foreground deletion waits, directly or through others, for the object with this key: owners in a circle. */
  private waitsFor(node: ObjectNode, key: string): boolean {
    const visited = new Set<string>();
    const pending = [node];
    for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
      if (!isWaiting(next.object) || visited.has(nodeKey(next))) continue;
      visited.add(nodeKey(next));
      const blocking = this.graph.blockingDependentsOf(next);
      if (blocking.some((dependent) => nodeKey(dependent) === key)) return true;
      pending.push(...blocking);
    }
    return false;
  }

  private async orphanDependents(owner: ObjectNode): Promise<void> {
    await Promise.all(
      this.graph
        .dependentsOf(owner)
        .map((dependent) => this.dropReferences(dependent, referencesTo(owner, dependent.object))),
    );
    await this.release(owner, ORPHAN);
  }

  /** @returns undefined if nothing may be concluded from the references, so that the object must be left alone */
  private async classify(node: ObjectNode, references: readonly Reference[]): Promise<Owners | undefined> {
    const owners: Owners = { solid: [], dangling: [], waiting: [] };
    for (const reference of references) {
      const resource = this.graph.ownerResource(reference);
      const cached = this.graph.findByUid(reference.uid);
      if (cached !== undefined && !isInReach(node.object, cached)) this.reportInvalidNamespace(node, reference);
      // A kind that this server does not serve, or a cluster-scoped object with a namespaced owner.
      if (resource === undefined || (resource.namespaced && !node.resource.namespaced)) return undefined;
      const owner =
        cached !== undefined && refersTo(reference, node.object, cached)
          ? cached.object
          : await this.lookUp(resource, reference, node);
      if (owner === undefined) owners.dangling.push(reference);
      else if (isWaiting(owner)) owners.waiting.push(reference);
      else owners.solid.push(reference);
    }
    return owners;
  }

  private reportInvalidNamespace({ resource, object }: ObjectNode, { apiVersion, kind, name, uid }: Reference): void {
    const namespace = object.metadata?.namespace ?? '';
    this.recorder.event(
      { ...object, apiVersion: formatGroupVersion(resource.group, resource.version), kind: resource.kind },
      'Warning',
      'OwnerRefInvalidNamespace',
      `ownerRef [${apiVersion}/${kind}, namespace: ${namespace}, name: ${name}, uid: ${uid}] does not exist in namespace "${namespace}"`,
    );
  }

  /** Reads the owner from the API. @returns undefined if the dependent's namespace has no object of that name and UID */
  private async lookUp(
    resource: ResourceDefinition,
    { name, uid }: Reference,
    { object }: ObjectNode,
  ): Promise<DeepReadonly<KubernetesObject> | undefined> {
    const namespace = resource.namespaced ? (object.metadata?.namespace ?? '') : '';
    const owner = await ignoring(this.client.get<KubernetesObject>(resource, { namespace, name }), 'NotFound');
    return owner?.metadata?.uid === uid ? owner : undefined;
  }

  private async remove(
    { resource, object }: ObjectNode,
    propagationPolicy: DeleteOptions['propagationPolicy'],
  ): Promise<void> {
    const { uid, resourceVersion } = object.metadata ?? {};
    await ignoring(
      // With the resourceVersion: references may have changed since they were classified.
      this.client.delete<KubernetesObject>(resource, objectKey(object), {
        propagationPolicy,
        preconditions: { uid, resourceVersion },
      }),
      'NotFound',
    );
  }

  private async dropReferences({ resource, object }: ObjectNode, dropped: readonly Reference[]): Promise<void> {
    const { uid, resourceVersion } = object.metadata ?? {};
    const ownerReferences = object.metadata?.ownerReferences?.filter((reference) => !dropped.includes(reference));
    const patch = { metadata: { uid, resourceVersion, ownerReferences } };
    await ignoring(this.client.patch<KubernetesObject>(resource, objectKey(object), 'merge', patch), 'NotFound');
  }

  private async release({ resource, object }: ObjectNode, finalizer: string): Promise<void> {
    await ignoring(removeFinalizer<KubernetesObject>(this.client, resource, object, finalizer), 'NotFound');
  }
}

function isWaiting(owner: DeepReadonly<KubernetesObject>): boolean {
  return owner.metadata?.deletionTimestamp !== undefined && hasFinalizer(owner, FOREGROUND);
}

/** The policy that the object's finalizers ask for. */
function policyOf(object: DeepReadonly<KubernetesObject>): DeleteOptions['propagationPolicy'] {
  if (hasFinalizer(object, ORPHAN)) return 'Orphan';
  return hasFinalizer(object, FOREGROUND) ? 'Foreground' : 'Background';
}
