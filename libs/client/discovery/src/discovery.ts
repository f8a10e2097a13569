import { formatGroupVersion, parseGroupVersion, type Resource, type ResourceDefinition } from '#api';
import { type ObjectClient } from '#client';
import { ApiError, type KubernetesObject, nearestName } from '#machinery';

type ServedResource = Resource<KubernetesObject>;

interface Catalog {
  readonly resources: readonly ServedResource[];
  /** A message for each group version whose discovery failed. */
  readonly failures: readonly string[];
}

interface ApiResource {
  readonly name: string;
  readonly singularName?: string;
  readonly namespaced: boolean;
  readonly kind: string;
  readonly shortNames?: readonly string[];
}

/**
 * The cluster's resources. Loaded on first use, and again if a resource is not found, because CRDs may have been added. Like
 * kubectl, it skips API groups that are unavailable.
 */
export class Discovery {
  private cached: Catalog | undefined;

  constructor(private readonly client: ObjectClient) {}

  /** Finds the resource of a kind. Without `apiVersion`, it is in the first group that has this kind. */
  ofKind(kind: string, apiVersion?: string): Promise<ServedResource> {
    return this.find(
      apiVersion === undefined ? kind : `${apiVersion} ${kind}`,
      (resource) =>
        resource.kind === kind &&
        (apiVersion === undefined || apiVersion === formatGroupVersion(resource.group, resource.version)),
    );
  }

  /**
   * Finds a resource by any name that kubectl accepts: `deployment`, `deployments`, `deploy`, `Deployment`, or
   * `deployments.apps`.
   */
  byName(name: string): Promise<ServedResource> {
    return this.find(name, (resource) => hasName(resource, name));
  }

  /** The resources as of the first use since `invalidate`. */
  async all(): Promise<readonly ServedResource[]> {
    this.cached ??= await this.load();
    return this.cached.resources;
  }

  invalidate(): void {
    this.cached = undefined;
  }

  private async find(what: string, isMeant: (resource: ServedResource) => boolean): Promise<ServedResource> {
    const cached = this.cached?.resources.find(isMeant);
    if (cached !== undefined) return cached;
    this.cached = await this.load();
    const { resources, failures } = this.cached;
    const found = resources.find(isMeant);
    if (found !== undefined) return found;
    throw new Error([`the cluster has no resource ${what}`, ...failures, adviceFor(what, resources)].join('; '));
  }

  /** Loads the resources in the cluster's order of groups, which begins with the core group. */
  private async load(): Promise<Catalog> {
    const { groups } = await this.get<{ groups: { versions: { groupVersion: string }[] }[] }>('/apis');
    const versions = groups.flatMap((group) => group.versions.map(({ groupVersion }) => groupVersion));
    const failures: string[] = [];
    const lists = ['v1', ...versions].map((version) =>
      this.resourcesOf(version).catch((error: unknown) => {
        if (!(error instanceof ApiError)) throw error;
        failures.push(`${version} is unavailable: ${error.message}`);
        return [];
      }),
    );
    return { resources: (await Promise.all(lists)).flat(), failures };
  }

  private async resourcesOf(groupVersion: string): Promise<readonly ServedResource[]> {
    const { group, version } = parseGroupVersion(groupVersion);
    const { resources } = await this.get<{ resources: ApiResource[] }>(
      group === '' ? `/api/${version}` : `/apis/${groupVersion}`,
    );
    return resources
      .filter(({ name }) => !name.includes('/'))
      .map(({ name, singularName, namespaced, kind, shortNames = [] }) => ({
        group,
        version,
        kind,
        plural: name,
        singular: singularName ?? '',
        shortNames,
        categories: [],
        namespaced,
        verbs: [],
        subresources: resources
          .filter((other) => other.name.startsWith(`${name}/`))
          .map((other) => ({ name: other.name.slice(name.length + 1), kind: other.kind, verbs: [] })),
        listKind: `${kind}List`,
      }));
  }

  private async get<T>(path: string): Promise<T> {
    return (await this.client.raw({ method: 'GET', path })) as T;
  }
}

/** Whether kubectl accepts this name for the resource. */
export function hasName({ plural, singular, shortNames, kind, group }: ResourceDefinition, name: string): boolean {
  const wanted = name.toLowerCase();
  const names = [plural, singular, kind.toLowerCase(), ...shortNames];
  return names.some((known) => known === wanted || `${known}.${group}` === wanted);
}

/** @param wanted a name, or an apiVersion and a kind */
function adviceFor(wanted: string, resources: readonly ServedResource[]): string {
  const name = wanted.toLowerCase().replace(/^.* /, '');
  const allowedEdits = name.length > 4 ? 2 : 0;
  const similar = resources.find(({ kind, plural }) => nearestName(name, [kind, plural], allowedEdits));
  if (similar === undefined) return 'if it is a custom resource, apply its CRD first';
  return `did you mean ${formatGroupVersion(similar.group, similar.version)} ${similar.kind}?`;
}
