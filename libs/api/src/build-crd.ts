import {
  type CustomResourceColumnDefinition,
  type CustomResourceDefinition,
  type CustomResourceDefinitionVersion,
  type JSONSchemaProps,
  type ObjectMeta,
} from './generated/types';
import { allVerbs, parseGroupVersion, type Resource, type ResourceDefinition } from './resource';

interface CustomResourceOptions {
  /** Default: the kind in lower case, with an `s`. */
  readonly plural?: string;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly namespaced: boolean;
  /** Whether it has the subresource `status`. */
  readonly hasStatus?: boolean;
}

/** Describes a custom resource, for clients, informers and `buildCrd`. */
export function declareCustomResource<T>(
  apiVersion: string,
  kind: string,
  options: CustomResourceOptions,
): Resource<T> {
  const singular = kind.toLowerCase();
  const { plural = `${singular}s`, shortNames = [], categories = [], namespaced, hasStatus = false } = options;
  return {
    ...parseGroupVersion(apiVersion),
    ...{ kind, listKind: `${kind}List`, plural, singular, shortNames, categories, namespaced },
    verbs: allVerbs,
    subresources: hasStatus ? [{ name: 'status', kind, verbs: ['get', 'patch', 'update'] }] : [],
  };
}

/** A column of `kubectl get`. */
export type CrdColumn = readonly [name: string, type: string, jsonPath: string, priority?: number];

export const ageColumn: CrdColumn = ['Age', 'date', '.metadata.creationTimestamp'];

/** The CustomResourceDefinition of a resource with one version. */
export function buildCrd(
  resource: ResourceDefinition,
  schema: JSONSchemaProps,
  columns: readonly CrdColumn[] = [],
  metadata: ObjectMeta = {},
): CustomResourceDefinition {
  const version = {
    name: resource.version,
    served: true,
    storage: true,
    schema: { openAPIV3Schema: schema },
    ...(columns.length > 0 && { additionalPrinterColumns: columns.map(toColumnDefinition) }),
    ...(resource.subresources.length > 0 && { subresources: { status: {} } }),
  };
  return buildCrdWithVersions(resource, [version], metadata);
}

export function buildCrdWithVersions(
  { group, kind, listKind, plural, singular, shortNames, categories, namespaced }: ResourceDefinition,
  versions: CustomResourceDefinitionVersion[],
  metadata: ObjectMeta = {},
): CustomResourceDefinition {
  const names = {
    ...{ kind, listKind, plural, singular },
    ...(shortNames.length > 0 && { shortNames: [...shortNames] }),
    ...(categories.length > 0 && { categories: [...categories] }),
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}`, ...metadata },
    spec: { group, scope: namespaced ? 'Namespaced' : 'Cluster', names, versions },
  };
}

/** The schema of an object that keeps unknown fields, so that during an upgrade an older server prunes no field of a newer one. */
export function openObject(properties: Record<string, JSONSchemaProps>, ...required: string[]): JSONSchemaProps {
  const schema = { type: 'object', properties, 'x-kubernetes-preserve-unknown-fields': true };
  return required.length > 0 ? { ...schema, required } : schema;
}

function toColumnDefinition([name, type, jsonPath, priority]: CrdColumn): CustomResourceColumnDefinition {
  return { name, type, jsonPath, ...(priority !== undefined && { priority }) };
}
