/** A kind of object that the API serves, in one version. */
export interface ResourceType {
  /** '' for the core group. */
  readonly group: string;
  readonly version: string;
  /** The name in paths and in RBAC rules: `deployments`. */
  readonly plural: string;
  readonly singular: string;
  readonly kind: string;
  readonly shortNames: readonly string[];
  readonly isNamespaced: boolean;
  readonly verbs: readonly string[];
  readonly subresources: readonly string[];
}

export function apiVersionOf({ group, version }: Pick<ResourceType, 'group' | 'version'>): string {
  return group === '' ? version : `${group}/${version}`;
}

export interface ObjectPath {
  /** Without it, the path of a namespaced type covers all namespaces. */
  namespace?: string;
  name?: string;
  subresource?: string;
}

/** The path of a collection, an object or a subresource in the Kubernetes API. */
export function pathOf(
  type: Pick<ResourceType, 'group' | 'version' | 'plural' | 'isNamespaced'>,
  { namespace, name, subresource }: ObjectPath = {},
): string {
  const segments = type.group === '' ? ['api', type.version] : ['apis', type.group, type.version];
  if (type.isNamespaced && namespace !== undefined && namespace !== '') segments.push('namespaces', namespace);
  segments.push(type.plural);
  if (name !== undefined) segments.push(name);
  const path = segments.map(encodeURIComponent).join('/');
  return subresource === undefined ? `/${path}` : `/${path}/${subresource}`;
}
