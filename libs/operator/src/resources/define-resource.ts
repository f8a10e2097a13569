import {
  type CustomResourceDefinitionVersion,
  declareCustomResource,
  type Resource,
  type ResourceDefinition,
} from '#api';
import { isDns1035Label, isDns1123Subdomain, type ObjectMeta, type Stored as StoredObject } from '#machinery';
import { checkOptions, DefinitionError } from '../definition-error';
import { crdVersion, type VersionOptions, versionOptions } from './crd-version';
import { type StandardSchema } from './standard-schema';
import { type CommonStatus } from './status-schema';

/** The type of a resource's objects: `ObjectOf<typeof Site>`. Any other type stands for itself. */
export type ObjectOf<R> = R extends ResourceDefinition ? (R extends Resource<infer T> ? T : never) : R;

/**
 * An object as the API returns it: read-only, with defaults, name and UID. `Stored<typeof Site>` and
 * `Stored<typeof resources.pods>` also have a namespace. In `Stored<Pod>` it is optional, because only a resource knows its scope.
 */
export type Stored<R> =
  R extends Resource<unknown, infer Namespaced> ? StoredIn<ObjectOf<R>, Namespaced> : StoredObject<R>;

/** A stored object, which has a namespace if its resource is known to be namespaced. */
export type StoredIn<T, Namespaced extends boolean> = StoredObject<T> &
  ([Namespaced] extends [true] ? { readonly metadata: { readonly namespace: string } } : unknown);

type Scope = 'Namespaced' | 'Cluster';
type IsNamespaced<S extends Scope> = S extends 'Namespaced' ? true : false;

export interface CustomObject<Spec, Status> {
  apiVersion?: string;
  kind?: string;
  metadata?: ObjectMeta;
  spec: Spec;
  status?: Status & Omit<CommonStatus, keyof Status>;
}

/** One version of a resource whose CRD the operator owns. */
export interface CustomResource<T = unknown, Namespaced extends boolean = boolean> extends Resource<T, Namespaced> {
  readonly crdVersion: CustomResourceDefinitionVersion;
  readonly statusSchema?: StandardSchema;
  /** The version that is stored. Absent if it is this one. */
  readonly hub?: CustomResource;
}

export interface ResourceNames<S extends Scope = Scope> {
  /** A domain: `example.com`. */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** Default: the English plural of the kind, in lower case. */
  readonly plural?: string;
  /** Default `Namespaced`. */
  readonly scope?: S;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
}

const nameOptions = ['group', 'kind', 'plural', 'scope', 'shortNames', 'categories'];

/**
 * Defines a custom resource in the version that is stored. The schemas give its type and its CRD, with which the API server
 * validates objects and sets defaults.
 * @throws DefinitionError if a CRD cannot express a name or a schema
 */
export function defineResource<Spec, Status = object, S extends Scope = 'Namespaced'>(
  options: ResourceNames<S> & VersionOptions<Spec, Status>,
): CustomResource<CustomObject<Spec, Status>, NoInfer<IsNamespaced<S>>> {
  checkOptions('defineResource', options, [...nameOptions, ...versionOptions]);
  const resource = existingResource<CustomObject<Spec, Status>>(options);
  if (!resource.group.includes('.')) {
    throw new DefinitionError(`${resource.kind}: the group "${resource.group}" must be a domain, such as example.com`);
  }
  const namespaced = resource.namespaced as IsNamespaced<S>;
  return {
    ...resource,
    namespaced,
    statusSchema: options.status,
    crdVersion: crdVersion(resource.kind, options, true),
  };
}

type StatusOf<T> = T extends { status?: infer Status } ? NonNullable<Status> : object;
type VersionObject<Spec, Status, Hub> = CustomObject<Spec, [Status] extends [never] ? StatusOf<Hub> : Status>;

/**
 * Defines a further version of a resource. Without `status` it inherits the status schema. If its schemas differ, it needs a
 * `@ConversionWebhook` in each direction.
 */
export function defineVersion<Spec, Status = never, Namespaced extends boolean = boolean, Hub = unknown>(
  hub: CustomResource<Hub, Namespaced>,
  options: VersionOptions<Spec, Status>,
): CustomResource<NoInfer<VersionObject<Spec, Status, Hub>>, Namespaced> {
  checkOptions('defineVersion', options, versionOptions);
  const { group, kind, plural, shortNames, categories, namespaced } = hub;
  const names = { group, kind, plural, shortNames, categories, version: options.version };
  const resource = existingResource<VersionObject<Spec, Status, Hub>>({ ...names, scope: scopeOf(hub) });
  const status = options.status ?? hub.statusSchema;
  return {
    ...resource,
    namespaced,
    hub: hub.hub ?? hub,
    statusSchema: status,
    crdVersion: crdVersion(kind, { ...options, status }, false),
  };
}

/** A resource whose CRD somebody else installs. `nestor operator types` writes these calls. */
export function existingResource<T>(names: ResourceNames<'Namespaced'>): Resource<T, true>;
export function existingResource<T>(names: ResourceNames): Resource<T>;
export function existingResource<T>(names: ResourceNames): Resource<T> {
  const { group, version, kind, scope = 'Namespaced', shortNames = [], categories = [] } = names;
  if (typeof kind !== 'string' || !/^[A-Za-z][A-Za-z0-9]*$/.test(kind)) {
    throw new DefinitionError(`the kind "${kind}" must consist of letters and digits, such as Site`);
  }
  const plural = names.plural ?? pluralOf(kind.toLowerCase());
  checkName(kind, 'group', group, isDns1123Subdomain);
  checkName(kind, 'version', version, isDns1035Label);
  for (const name of [plural, ...shortNames, ...categories]) checkName(kind, 'name', name, isDns1035Label);
  if (!['Namespaced', 'Cluster'].includes(scope)) {
    throw new DefinitionError(`${kind}: the scope must be Namespaced or Cluster, not ${scope}`);
  }
  const namespaced = scope === 'Namespaced';
  return declareCustomResource(`${group}/${version}`, kind, {
    plural,
    shortNames,
    categories,
    namespaced,
    hasStatus: true,
  });
}

export function isCustomResource(resource: ResourceDefinition): resource is CustomResource {
  return 'crdVersion' in resource;
}

function scopeOf({ namespaced }: ResourceDefinition): Scope {
  return namespaced ? 'Namespaced' : 'Cluster';
}

/** `sites.example.com`: the name of a resource's CRD. */
export function crdNameOf({ plural, group }: ResourceDefinition): string {
  return `${plural}.${group}`;
}

function checkName(kind: string, what: string, name: unknown, problemsOf: (name: string) => readonly string[]): void {
  const [problem] = typeof name === 'string' ? problemsOf(name) : ['it must be a string'];
  if (problem !== undefined) throw new DefinitionError(`${kind}: the ${what} "${String(name)}" is invalid: ${problem}`);
}

function pluralOf(singular: string): string {
  if (/(s|x|z|ch|sh)$/.test(singular)) return `${singular}es`;
  return /[^aeiou]y$/.test(singular) ? `${singular.slice(0, -1)}ies` : `${singular}s`;
}
