import {
  type APIGroup,
  type APIGroupList,
  type APIResource,
  type APIResourceList,
  type APIVersions,
} from './generated/types';
import { groupResources } from './group-order';
import {
  type DiscoveredGroup,
  discoveredGroups,
  type DiscoveredVersion,
  isRemote,
  type RemoteVersion,
} from './remote-versions';
import { type ResourceDefinition, formatGroupVersion } from './resource';

// The discovery documents for a list of served resources. v1.36 has aggregated discovery in v2 only, and responds to requests for
// v2beta1 with 406.

/** `GET /api`. */
export function apiVersionsDocument(serverAddress: string): APIVersions {
  return {
    kind: 'APIVersions',
    versions: ['v1'],
    serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress }],
  };
}

/** `GET /apis`. Does not contain the core group. */
export function apiGroupListDocument(
  resources: readonly ResourceDefinition[],
  remote: readonly RemoteVersion[] = [],
): APIGroupList {
  const groups = discoveredGroups(resources, remote).filter(({ group }) => group !== '');
  return { kind: 'APIGroupList', apiVersion: 'v1', groups: groups.map(describeGroup) };
}

/** `GET /apis/<group>`. Undefined if the group has no resources. */
export function apiGroupDocument(
  resources: readonly ResourceDefinition[],
  group: string,
  remote: readonly RemoteVersion[] = [],
): APIGroup | undefined {
  const inGroup = (version: { readonly group: string }): boolean => version.group === group;
  const found = discoveredGroups(resources.filter(inGroup), remote.filter(inGroup))[0];
  return found === undefined ? undefined : { kind: 'APIGroup', apiVersion: 'v1', ...describeGroup(found) };
}

function describeGroup({ group, versions }: DiscoveredGroup): APIGroup {
  const described = versions.map(({ version }) => ({ groupVersion: formatGroupVersion(group, version), version }));
  return { name: group, versions: described, preferredVersion: described[0] };
}

/** `GET /api/v1` and `GET /apis/<group>/<version>`. Undefined if the group version has no resources. */
export function apiResourceListDocument(
  resources: readonly ResourceDefinition[],
  group: string,
  version: string,
): APIResourceList | undefined {
  const inVersion = resources.filter((resource) => resource.group === group && resource.version === version);
  const sorted = groupResources(inVersion)[0]?.versions[0]?.resources;
  if (sorted === undefined) return undefined;
  return {
    kind: 'APIResourceList',
    // Upstream omits the field for the core group.
    ...(group === '' ? {} : { apiVersion: 'v1' }),
    groupVersion: formatGroupVersion(group, version),
    resources: sorted.flatMap(describeResource),
  };
}

function describeResource(resource: ResourceDefinition): APIResource[] {
  const { plural, namespaced, kind, shortNames, categories } = resource;
  return [
    {
      name: plural,
      singularName: resource.singular,
      namespaced,
      kind,
      verbs: [...resource.verbs],
      ...(shortNames.length === 0 ? {} : { shortNames: [...shortNames] }),
      ...(categories.length === 0 ? {} : { categories: [...categories] }),
      ...(resource.storageVersionHash === undefined ? {} : { storageVersionHash: resource.storageVersionHash }),
    },
    ...resource.subresources.map((subresource) => ({
      name: `${plural}/${subresource.name}`,
      singularName: '',
      namespaced,
      ...(subresource.group === undefined ? {} : { group: subresource.group, version: subresource.version }),
      kind: subresource.kind,
      verbs: [...subresource.verbs],
    })),
  ];
}

/** The media type of aggregated discovery, in requests and responses. */
export const aggregatedDiscoveryMediaType = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

export interface APIGroupDiscoveryList {
  readonly kind: 'APIGroupDiscoveryList';
  readonly apiVersion: 'apidiscovery.k8s.io/v2';
  readonly metadata: Readonly<Record<string, never>>;
  readonly items: readonly APIGroupDiscovery[];
}

interface APIGroupDiscovery {
  readonly metadata: { readonly name?: string };
  readonly versions: readonly {
    readonly version: string;
    /** Absent if the version is stale. */
    readonly resources?: readonly object[];
    readonly freshness: 'Current' | 'Stale';
  }[];
}

/** Aggregated discovery (KEP-3352): `GET /api` for the core group, `GET /apis` for the other groups. */
export function aggregatedDiscoveryDocument(
  resources: readonly ResourceDefinition[],
  path: 'api' | 'apis',
  remote: readonly RemoteVersion[] = [],
): APIGroupDiscoveryList {
  return {
    kind: 'APIGroupDiscoveryList',
    apiVersion: 'apidiscovery.k8s.io/v2',
    metadata: {},
    items: discoveredGroups(
      resources.filter(({ group }) => (group === '') === (path === 'api')),
      path === 'api' ? [] : remote,
    ).map(({ group, versions }) => ({
      metadata: group === '' ? {} : { name: group },
      versions: versions.map(aggregateVersion),
    })),
  };
}

function aggregateVersion(version: DiscoveredVersion): APIGroupDiscovery['versions'][number] {
  if (!isRemote(version)) {
    return { version: version.version, resources: version.resources.map(aggregateResource), freshness: 'Current' };
  }
  const { resources } = version;
  return resources === undefined
    ? { version: version.version, freshness: 'Stale' }
    : { version: version.version, resources, freshness: 'Current' };
}

function aggregateResource(resource: ResourceDefinition): object {
  const { shortNames, categories, subresources } = resource;
  return {
    resource: resource.plural,
    responseKind: { group: '', version: '', kind: resource.kind },
    scope: resource.namespaced ? 'Namespaced' : 'Cluster',
    singularResource: resource.singular,
    verbs: resource.verbs,
    ...(shortNames.length === 0 ? {} : { shortNames }),
    ...(categories.length === 0 ? {} : { categories }),
    ...(subresources.length === 0
      ? {}
      : {
          subresources: subresources.map(({ name, kind, group = '', version = '', verbs }) => ({
            subresource: name,
            responseKind: { group, version, kind },
            verbs,
          })),
        }),
  };
}

/**
 * Converts the resources of an APIResourceList to the form of aggregated discovery. Entries without a name are left out,
 * since the list may come from any server.
 */
export function aggregateApiResources(resources: readonly APIResource[]): readonly object[] {
  const named = resources.filter(({ name }) => typeof name === 'string' && name !== '');
  const kindOf = ({ group = '', version = '', kind }: APIResource): object => ({ group, version, kind });
  return named
    .filter(({ name }) => !name.includes('/'))
    .map((resource) => {
      const { name, namespaced, singularName, verbs, shortNames = [], categories = [] } = resource;
      const subresources = named.filter((other) => other.name.startsWith(`${name}/`));
      return {
        resource: name,
        responseKind: kindOf(resource),
        scope: namespaced ? 'Namespaced' : 'Cluster',
        singularResource: singularName,
        verbs,
        ...(shortNames.length === 0 ? {} : { shortNames }),
        ...(categories.length === 0 ? {} : { categories }),
        ...(subresources.length === 0
          ? {}
          : {
              subresources: subresources.map((subresource) => ({
                subresource: subresource.name.slice(name.length + 1),
                responseKind: kindOf(subresource),
                verbs: subresource.verbs,
              })),
            }),
      };
    });
}
