import { type KubernetesClient } from './client';
import { type ResourceType } from './resource-type';

/** What the API serves, custom resources and extension API servers included. Each type in its preferred version. */
export class Discovery {
  private readonly byName = new Map<string, ResourceType>();
  private readonly byKind = new Map<string, ResourceType>();

  constructor(
    readonly types: readonly ResourceType[],
    /** API groups whose extension API server does not respond, as `group/version`. */
    readonly unavailable: readonly string[] = [],
  ) {
    for (const type of types) {
      this.byName.set(`${type.group}/${type.plural}`, type);
      this.byKind.set(`${type.group}/${type.kind}`, type);
    }
  }

  find(group: string, plural: string): ResourceType | undefined {
    return this.byName.get(`${group}/${plural}`);
  }

  /** The type of an object or of a reference to one. The version may be another than the preferred one. */
  forObject({ apiVersion = '', kind = '' }: { apiVersion?: string; kind?: string }): ResourceType | undefined {
    const slash = apiVersion.indexOf('/');
    const group = slash < 0 ? '' : apiVersion.slice(0, slash);
    const type = this.byKind.get(`${group}/${kind}`);
    return type === undefined ? undefined : { ...type, version: apiVersion.slice(slash + 1) };
  }
}

/** The parts of `APIGroupDiscoveryList` (apidiscovery.k8s.io/v2) that are used here. */
interface GroupList {
  items?: {
    metadata?: { name?: string };
    versions?: {
      version: string;
      freshness?: string;
      resources?: {
        resource: string;
        responseKind?: { kind?: string };
        scope?: string;
        singularResource?: string;
        verbs?: string[];
        shortNames?: string[];
        subresources?: { subresource: string }[];
      }[];
    }[];
  }[];
}

const aggregated = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

/** Asks the API server which types it serves, in two requests. */
export async function discover(client: Pick<KubernetesClient, 'request'>): Promise<Discovery> {
  const request = (path: string) => client.request<GroupList>('GET', path, { accept: aggregated });
  const lists = await Promise.all([request('/api'), request('/apis')]);
  return discoveryOf(lists);
}

export function discoveryOf(lists: readonly GroupList[]): Discovery {
  const types = new Map<string, ResourceType>();
  const unavailable: string[] = [];
  for (const { metadata, versions = [] } of lists.flatMap(({ items = [] }) => items)) {
    const group = metadata?.name ?? '';
    // The server lists versions in order of preference.
    for (const { version, freshness, resources = [] } of versions) {
      if (freshness === 'Stale') unavailable.push(group === '' ? version : `${group}/${version}`);
      for (const resource of resources) {
        const key = `${group}/${resource.resource}`;
        // Types without a kind of their own have subresources only.
        if (types.has(key) || resource.responseKind?.kind === undefined) continue;
        types.set(key, {
          group,
          version,
          plural: resource.resource,
          singular: resource.singularResource ?? '',
          kind: resource.responseKind.kind,
          shortNames: resource.shortNames ?? [],
          isNamespaced: resource.scope === 'Namespaced',
          verbs: resource.verbs ?? [],
          subresources: (resource.subresources ?? []).map(({ subresource }) => subresource),
        });
      }
    }
  }
  return new Discovery([...types.values()], unavailable);
}
