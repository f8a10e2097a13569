import {
  type CustomResourceDefinition,
  customResources,
  findKind,
  formatGroupVersion,
  parseGroupVersion,
  type Resource,
  resources,
} from '#api';
import { type Informer, type Lister, type TemporaryWatches, type Watches } from '#controller';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type ResourceSelector } from '../api/types';
import { precision, selectionPrecision } from '../placement/matching';
import { formatReference, type ObjectReference, referenceTo } from './object-reference';
import { dependenciesOf, isDependency } from './references';

type Template = DeepReadonly<KubernetesObject>;

export interface TemplateKind {
  readonly resource: Resource<KubernetesObject>;
  readonly informer: Informer<KubernetesObject>;
}

interface Followed extends TemplateKind {
  readonly part: TemporaryWatches;
}

/** Watches the kinds that policies select. The others cost no memory. */
export class Templates {
  private readonly followed = new Map<string, Followed>();
  private readonly crds: Lister<CustomResourceDefinition>;

  /** @param selectors name the kinds to watch */
  constructor(
    private readonly watches: Watches,
    private readonly selectors: () => readonly DeepReadonly<ResourceSelector>[],
  ) {
    const update = (): void => this.update();
    this.crds = watches.handler(resources.customResourceDefinitions, {
      onAdd: update,
      onUpdate: update,
      onDelete: update,
    }).lister;
  }

  /** Call this when a propagation policy has changed. */
  update(): void {
    const wanted = new Map(
      this.selectors().map(({ apiVersion, kind }) => [`${apiVersion}|${kind}`, { apiVersion, kind }]),
    );
    for (const [name, { part, resource }] of this.followed) {
      const { group, version, kind } = resource;
      const isServed = this.resourceOf(formatGroupVersion(group, version), kind) !== undefined;
      if (wanted.has(name) && isServed) continue;
      this.followed.delete(name);
      void part.stop();
    }
    for (const [name, { apiVersion, kind }] of wanted) {
      if (this.followed.has(name)) continue;
      const resource = this.resourceOf(apiVersion, kind);
      if (resource === undefined) continue;
      const part = this.watches.temporary();
      const informer = part.watches.mapped(resource, (object, old) => [
        formatReference(referenceTo(object)),
        ...this.dependencyKeys(object),
        ...(old === undefined ? [] : this.dependencyKeys(old)),
      ]);
      this.followed.set(name, { resource, part, informer });
    }
  }

  /** @returns undefined if no policy selects the kind, or if the API does not have it */
  kindOf({ apiVersion, kind }: Pick<ObjectReference, 'apiVersion' | 'kind'>): TemplateKind | undefined {
    return this.followed.get(`${apiVersion}|${kind}`);
  }

  /** Keys of the objects that selectors match. @param selectors absent: all objects of the followed kinds */
  *keys(selectors?: DeepReadonly<ResourceSelector[]>): Generator<string> {
    for (const { informer } of this.followed.values()) {
      for (const object of informer.lister.list()) {
        if (selectors === undefined || matches(object, selectors)) yield formatReference(referenceTo(object));
      }
    }
  }

  /** Resolves when the caches of all followed kinds are complete. */
  async synced(): Promise<void> {
    await Promise.all([...this.followed.values()].map(({ informer }) => informer.waitFor(0)));
  }

  /** The workloads that refer to an object, if a policy places what workloads refer to. */
  referrers(dependency: Template): Template[] {
    if (!isDependency(dependency)) return [];
    const key = formatReference(referenceTo(dependency));
    return [...this.followed.values()]
      .flatMap(({ informer }) => informer.lister.list(dependency.metadata?.namespace))
      .filter((object) => this.dependencyKeys(object).includes(key));
  }

  /** Keys of what a workload refers to. None while no policy places these kinds. */
  dependencyKeys(workload: Template): string[] {
    return dependenciesOf(workload)
      .filter((reference) => this.kindOf(reference) !== undefined)
      .map(formatReference);
  }

  /** @returns undefined if the API does not have the kind */
  resourceOf(apiVersion: string, kind: string): Resource<KubernetesObject> | undefined {
    const { group, version } = parseGroupVersion(apiVersion);
    const custom = (): Resource<KubernetesObject> | undefined =>
      this.crds
        .list()
        .flatMap((crd) => customResources(crd))
        .find((each) => each.kind === kind && formatGroupVersion(each.group, each.version) === apiVersion);
    return findKind(group, version, kind) ?? custom();
  }
}

function matches(object: Template, selectors: DeepReadonly<ResourceSelector[]>): boolean {
  return selectionPrecision(object, selectors) > precision.none;
}
