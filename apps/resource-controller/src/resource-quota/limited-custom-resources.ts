import { type CustomResourceDefinition, customResources, type ResourceDefinition, type ResourceQuota } from '#api';
import { type Informer, type Lister, type TemporaryWatches, type Watches } from '#controller';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { tracksResource } from '#quota';

interface Followed {
  readonly resource: ResourceDefinition;
  readonly part: TemporaryWatches;
  readonly informer: Informer<KubernetesObject>;
}

/** Watches custom resources while a ResourceQuota limits their number. The others cost no memory. */
export class LimitedCustomResources {
  private readonly followed = new Map<string, Followed>();

  constructor(
    private readonly watches: Watches,
    private readonly crds: Lister<CustomResourceDefinition>,
    private readonly quotas: Lister<ResourceQuota>,
    private readonly follow: (resource: ResourceDefinition, watches: Watches) => Informer<KubernetesObject>,
  ) {}

  /** The informers of the limited custom resources. */
  *[Symbol.iterator](): Iterator<readonly [ResourceDefinition, Informer<KubernetesObject>]> {
    for (const { resource, informer } of this.followed.values()) yield [resource, informer];
  }

  /** Call this when a quota has changed. */
  update(): void {
    for (const crd of this.crds.list()) this.updateOne(crd);
  }

  /** Call this when a CRD has changed. */
  updateOne(crd: DeepReadonly<CustomResourceDefinition>): void {
    const name = crd.metadata?.name ?? '';
    const served = customResources(crd);
    const known = this.followed.get(name);
    const limits = served.length === 0 ? [] : this.limitsOf(served[0]!);
    const isServed = served.some(({ version }) => version === known?.resource.version);
    if (known !== undefined && isServed && limits.length > 0) return;
    this.forget(crd);
    const [resource] = served;
    if (resource === undefined || !resource.namespaced || limits.length === 0) return;
    const part = this.watches.temporary();
    this.followed.set(name, { resource, part, informer: this.follow(resource, part.watches) });
    for (const { metadata } of limits) this.watches.queue.add(`${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`);
  }

  forget({ metadata }: DeepReadonly<CustomResourceDefinition>): void {
    const known = this.followed.get(metadata?.name ?? '');
    if (known === undefined) return;
    this.followed.delete(metadata?.name ?? '');
    void known.part.stop();
  }

  private limitsOf({ group, plural }: ResourceDefinition): readonly DeepReadonly<ResourceQuota>[] {
    return this.quotas.list().filter((quota) => tracksResource(quota, { group, resource: plural }));
  }
}
