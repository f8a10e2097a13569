import { type ObjectClient } from '#client';
import { type DeepReadonly, type KubernetesObject, parseYamlDocuments } from '#machinery';
import { checkAnnotations } from './check-annotations';
import { type Discovery } from './discovery';

/** The field manager of applied objects. */
const FIELD_MANAGER = 'nestor-testing';

/**
 * Reads the objects in a YAML or JSON text with any number of documents. Lists are replaced with their items. Throws an `Error`
 * that names the line or the document.
 */
export function readManifests(text: string): KubernetesObject[] {
  return parseYamlDocuments(text).flatMap((value, index) =>
    value === null ? [] : flatten(value, `document ${index + 1}`),
  );
}

/** Replaces a list with its items. Throws an `Error` if a value is not an API object. */
export function flatten(value: unknown, where: string): KubernetesObject[] {
  const object = value as (KubernetesObject & { readonly items?: readonly unknown[] }) | null;
  if (typeof object !== 'object' || object === null || object.kind === undefined || object.apiVersion === undefined)
    throw new Error(`${where} has no apiVersion and kind`);
  if (!object.kind.endsWith('List') || !Array.isArray(object.items)) return [object];
  return object.items.flatMap((item, index) => flatten(item, `${where}, item ${index + 1}`));
}

/**
 * Applies the objects in order with server-side apply, and takes over fields of other managers. The default namespace is
 * `default`. Checks all of them before it applies the first.
 * @param untilServed resolves when the API serves the custom resource of this CRD
 */
export async function applyAll(
  client: ObjectClient,
  discovery: Discovery,
  objects: readonly KubernetesObject[],
  untilServed: (crdName: string) => Promise<void>,
): Promise<DeepReadonly<KubernetesObject>[]> {
  for (const object of objects) {
    if (object.metadata?.name == null) throw new Error(`cannot apply a ${object.kind} without metadata.name`);
    checkAnnotations(object);
  }
  const applied: DeepReadonly<KubernetesObject>[] = [];
  for (const object of objects) {
    const { apiVersion, kind = '', metadata: { namespace, name = '' } = {} } = object;
    const resource = await discovery.ofKind(kind, apiVersion);
    const key = { namespace: resource.namespaced ? namespace || 'default' : '', name };
    applied.push(await client.patch(resource, key, 'apply', object, { fieldManager: FIELD_MANAGER, force: true }));
    if (resource.group === 'apiextensions.k8s.io') {
      await untilServed(name);
      discovery.invalidate();
    }
  }
  return applied;
}
