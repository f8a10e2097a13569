import { createHash } from 'node:crypto';

export type Verb = 'create' | 'delete' | 'deletecollection' | 'get' | 'list' | 'patch' | 'update' | 'watch';

/** A subresource: `status`, `scale`, `log` … */
export interface SubresourceDefinition {
  readonly name: string;
  /** The kind of the body. `group` and `version` are set only if they differ from the group and version of the resource. */
  readonly kind: string;
  readonly group?: string;
  readonly version?: string;
  readonly verbs: readonly Verb[];
}

/** The discovery information of a resource. Built-in resources are in `resources`; others come from CustomResourceDefinitions. */
export interface ResourceDefinition {
  /** '' for the core group. */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly namespaced: boolean;
  /** Sorted by name. */
  readonly verbs: readonly Verb[];
  /** Sorted by name. */
  readonly subresources: readonly SubresourceDefinition[];
  /** Opaque to clients. Changes with the version that is stored. Absent for resources that are not stored. */
  readonly storageVersionHash?: string;
  readonly listKind: string;
}

/** A resource with objects of type `T`. `T` exists only at compile time. */
export interface Resource<T, Namespaced extends boolean = boolean> extends ResourceDefinition {
  readonly namespaced: Namespaced;
  /** Not a symbol: each package has its own copy of these declarations, and their resources must fit each other. */
  readonly '~object'?: T;
}

export const allVerbs: readonly Verb[] = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'update',
  'watch',
];

/**
 * The `storageVersionHash` in discovery: the first eight bytes of the SHA-256 of the group, version and kind that are stored.
 */
export function storageVersionHash(group: string, version: string, kind: string): string {
  return createHash('sha256').update(`${group}/${version}/${kind}`).digest().subarray(0, 8).toString('base64');
}

/** `apps/v1`, or `v1` for the core group. */
export function formatGroupVersion(group: string, version: string): string {
  return group === '' ? version : `${group}/${version}`;
}

/** The inverse of `formatGroupVersion`. A text without a slash is a version of the core group. */
export function parseGroupVersion(apiVersion: string): { readonly group: string; readonly version: string } {
  const slash = apiVersion.indexOf('/');
  return slash < 0
    ? { group: '', version: apiVersion }
    : { group: apiVersion.slice(0, slash), version: apiVersion.slice(slash + 1) };
}

interface ResourceOptions {
  readonly verbs?: readonly Verb[];
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly subresources?: readonly SubresourceDefinition[];
  /** The group version that is stored, if it differs from the served one. */
  readonly storedIn?: string;
}

type Define<Namespaced extends boolean> = <T>(
  plural: string,
  kind: string,
  options?: ResourceOptions,
) => Resource<T, Namespaced>;

/** Returns functions that define the resources of one group version. */
export function groupVersion(
  group: string,
  version: string,
): { readonly namespaced: Define<true>; readonly cluster: Define<false> } {
  const define = <T, Namespaced extends boolean>(
    namespaced: Namespaced,
    plural: string,
    kind: string,
    options: ResourceOptions,
  ): Resource<T, Namespaced> => {
    const verbs = options.verbs ?? allVerbs;
    const stored = parseGroupVersion(options.storedIn ?? formatGroupVersion(group, version));
    return {
      group,
      version,
      kind,
      plural,
      singular: kind.toLowerCase(),
      shortNames: options.shortNames ?? [],
      categories: options.categories ?? [],
      namespaced,
      verbs,
      subresources: options.subresources ?? [],
      // Resources without watch, such as reviews and componentstatuses, are not stored.
      ...(verbs.includes('watch')
        ? { storageVersionHash: storageVersionHash(stored.group, stored.version, kind) }
        : {}),
      listKind: `${kind}List`,
    };
  };
  return {
    namespaced: (plural, kind, options = {}) => define(true, plural, kind, options),
    cluster: (plural, kind, options = {}) => define(false, plural, kind, options),
  };
}

/** Defines a subresource. `group` and `version` are needed only if its kind belongs to another group. */
export function subresource(
  name: string,
  kind: string,
  verbs: readonly Verb[],
  group?: string,
  version?: string,
): SubresourceDefinition {
  return group === undefined ? { name, kind, verbs } : { name, kind, group, version, verbs };
}

/** `/api/v1` or `/apis/<group>/<version>`. */
export function groupVersionPath(group: string, version: string): string {
  return group === '' ? `/api/${version}` : `/apis/${formatGroupVersion(group, version)}`;
}
