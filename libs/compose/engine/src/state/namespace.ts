import { allResources, resources } from '#api';
import { collectionPath, type ObjectList } from '#client';
import { labelValue, type Manifest, objectId, projectLabel } from '#compose';
import { ignoring, type KubernetesObject } from '#machinery';
import { type ProjectObjects } from './project-objects';

/** What the cluster puts into a namespace by itself. */
const automaticKinds = ['Event', 'Endpoints', 'EndpointSlice'];
const automaticObjects = ['ServiceAccount/default', 'ConfigMap/kube-root-ca.crt'];

/** Creates the namespace unless it exists. A user who may not read namespaces is taken to have one. */
export async function ensureNamespace(objects: ProjectObjects, manifest: Manifest): Promise<void> {
  const { client, namespace: name } = objects;
  const read = () => ignoring(client.get(resources.namespaces, { namespace: '', name }), 'NotFound');
  const ensure = async (): Promise<boolean> => {
    const found = await ignoring(
      read().then((namespace) => ({ namespace })),
      'Forbidden',
    );
    if (found !== undefined && found.namespace === undefined)
      await ignoring(client.create(resources.namespaces, manifest), 'AlreadyExists');
    return found?.namespace?.metadata?.deletionTimestamp === undefined;
  };
  await objects.waitUntil(`namespace/${name}`, 'gone', ensure);
}

/** Deletes the namespace if `up` has created it, and if it is known to be empty. Resolves with whether it did. */
export async function removeNamespaceIfEmpty(objects: ProjectObjects): Promise<boolean> {
  const { client, namespace: name, project } = objects;
  const key = { namespace: '', name };
  const namespace = await ignoring(client.get(resources.namespaces, key), 'NotFound', 'Forbidden');
  if (namespace?.metadata?.labels?.[projectLabel] !== labelValue(project)) return false;
  if ((await ignoring(isEmpty(objects), 'Forbidden', 'NotFound')) !== true) return false;
  await ignoring(
    client.delete(resources.namespaces, key, { preconditions: { uid: namespace.metadata.uid } }),
    'NotFound',
  );
  return true;
}

async function isEmpty({ client, namespace }: ProjectObjects): Promise<boolean> {
  const builtIn = allResources
    .filter(({ namespaced, verbs, kind }) => namespaced && verbs.includes('list') && !automaticKinds.includes(kind))
    .map((resource) => ({ kind: resource.kind, path: collectionPath(resource, namespace) }));
  const custom = (await client.list(resources.customResourceDefinitions)).items
    .filter(({ spec }) => spec.scope === 'Namespaced')
    .map(({ spec: { group, names, versions } }) => {
      const version = versions.find(({ served }) => served)?.name;
      return { kind: names.kind, path: `/apis/${group}/${version}/namespaces/${namespace}/${names.plural}` };
    });
  for (const { kind, path } of [...builtIn, ...custom]) {
    const { items } = (await client.raw({
      method: 'GET',
      path: `${path}?limit=2`,
    })) as unknown as ObjectList<KubernetesObject>;
    if (items.some(({ metadata }) => !automaticObjects.includes(objectId({ kind, metadata })))) return false;
  }
  return true;
}
