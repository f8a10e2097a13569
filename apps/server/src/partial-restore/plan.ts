import { type Namespace, type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import { controllerOf, type DeepReadonly, getOrCreate, ignoring, type KubernetesObject, UserError } from '#machinery';
import { type BackupContents, type SavedObject } from './backup-contents';
import {
  CLAIMS,
  creationRank,
  isDerived,
  isPlaceholder,
  reasonToSkip,
  toManifest,
  UPLOADED_IMAGES,
} from './object-rules';

export interface ClaimName {
  readonly namespace: string;
  readonly name: string;
}

/** What to restore, and the name that it gets. */
export type Part =
  | { readonly namespace: string; readonly as: string }
  | { readonly claim: ClaimName; readonly as: ClaimName }
  | { readonly node: string };

/** What a restore does with one object. */
export interface Step {
  readonly saved: SavedObject;
  readonly manifest: KubernetesObject;
  /** The API path of its collection. */
  readonly collection: string;
  /** The object of that name in the cluster. */
  readonly existing?: KubernetesObject;
  /** `fill` keeps a claim, and restores the missing directory of its volume. */
  readonly action: 'create' | 'replace' | 'fill' | 'keep' | 'skip';
  readonly note?: string;
  /** Why the object will not be as it was at the time of the backup. */
  readonly problem?: string;
}

export function describeObject({ manifest: { kind, metadata } }: Step): string {
  return `${kind} ${[metadata?.namespace ?? [], metadata?.name].flat().join('/')}`;
}

/**
 * Compares a part of a backup with the cluster, and changes nothing.
 * @throws UserError if the part cannot be restored
 */
export async function planObjects(
  client: ObjectClient,
  contents: BackupContents,
  part: Part,
  overwrite: boolean,
): Promise<Step[]> {
  const { items: namespaces } = await client.list(resources.namespaces);
  const lists = new Map<string, Promise<Map<unknown, KubernetesObject> | undefined>>();
  const steps: Step[] = [];
  for (const { saved, manifest } of select(contents, part)) {
    const { name, namespace } = manifest.metadata ?? {};
    const home = namespaces.find(({ metadata }) => metadata?.name === (namespace ?? name));
    checkNamespace(namespace ?? name ?? '', home, part);
    const [group, plural] = saved.resource.split('/');
    const collection = `/${group === 'core' ? 'api' : 'apis'}/${manifest.apiVersion}${namespace === undefined ? '' : `/namespaces/${namespace}`}/${plural}`;
    const objects = await getOrCreate(lists, collection, () => listByName(client, collection));
    const step = { saved, manifest, collection, existing: objects?.get(name) };
    const note =
      'node' in part && step.existing === undefined
        ? 'it has been deleted since; --claim restores it'
        : reasonToSkip(saved, namespace !== saved.object.metadata?.namespace);
    if (note !== undefined) steps.push({ ...step, action: 'skip', note });
    else if (objects === undefined && saved.resource !== UPLOADED_IMAGES)
      steps.push({
        ...step,
        action: 'skip',
        problem: `the cluster does not serve ${plural} in ${manifest.apiVersion}; install the CRD, and restore again`,
      });
    else if (step.existing === undefined || isPlaceholder(step.existing, saved))
      steps.push({ ...step, action: 'create' });
    else steps.push({ ...step, action: overwrite && isReplaceable(saved) ? 'replace' : 'keep' });
  }
  return steps.sort((a, b) => creationRank(a.saved) - creationRank(b.saved));
}

/** Throws a UserError if the part cannot be restored into `found`, the namespace of that name in the cluster. */
export function checkNamespace(name: string, found: DeepReadonly<Namespace> | undefined, part: Part): void {
  if (found?.metadata?.deletionTimestamp !== undefined && !('node' in part))
    throw new UserError(`the namespace ${name} is being deleted; wait until it is gone, or use --as`);
  if (found === undefined && 'claim' in part)
    throw new UserError(`there is no namespace ${name}; create it, or restore it with --namespace`);
}

/** Pods and Jobs cannot be changed, rollout history follows its workload, and replacing a token's Secret would revoke the token. */
function isReplaceable({ resource, object }: SavedObject): boolean {
  if (/^apps\/(replicasets|controllerrevisions)$/.test(resource)) return controllerOf(object) === undefined;
  if (resource === 'core/secrets')
    return object.metadata?.annotations?.['kubernetes.io/service-account.uid'] === undefined;
  return !['core/pods', 'batch/jobs'].includes(resource);
}

/** Undefined if the cluster does not serve the resource. */
async function listByName(client: ObjectClient, path: string): Promise<Map<unknown, KubernetesObject> | undefined> {
  const list = (await ignoring(client.raw({ method: 'GET', path }), 'NotFound')) as
    | { items: KubernetesObject[] }
    | undefined;
  return list && new Map(list.items.map((item) => [item.metadata?.name, item]));
}

function select({ objects, volumes }: BackupContents, part: Part): Pick<Step, 'saved' | 'manifest'>[] {
  const namespaceOf = ({ resource, object: { metadata } }: SavedObject): string =>
    (resource === 'core/namespaces' ? metadata?.name : metadata?.namespace) ?? '';
  const claims = objects.filter(({ resource }) => resource === CLAIMS);
  if ('namespace' in part) {
    return matching(objects, namespaceOf, part.namespace, 'namespace')
      .filter((saved) => !isDerived(saved))
      .map((saved) => ({ saved, manifest: toManifest(saved, part.as) }));
  }
  if ('claim' in part) {
    const fullName = (saved: SavedObject): string => `${namespaceOf(saved)}/${saved.object.metadata?.name}`;
    return matching(claims, fullName, `${part.claim.namespace}/${part.claim.name}`, 'claim').map((saved) => {
      const manifest = toManifest(saved, part.as.namespace);
      return { saved, manifest: { ...manifest, metadata: { ...manifest.metadata, name: part.as.name } } };
    });
  }
  const nodeOf = ({ object }: SavedObject): string =>
    volumes.find(({ name }) => name === (object as PersistentVolumeClaim).spec?.volumeName)?.node ?? '';
  return matching(claims, nodeOf, part.node, 'volumes of the machine').map((saved) => ({
    saved,
    manifest: toManifest(saved, namespaceOf(saved)),
  }));
}

/** @throws UserError with the names that the backup has, if no object matches */
function matching(
  objects: readonly SavedObject[],
  nameOf: (saved: SavedObject) => string,
  wanted: string,
  what: string,
): SavedObject[] {
  const found = objects.filter((saved) => nameOf(saved) === wanted);
  if (found.length > 0) return found;
  const names = [...new Set(objects.map(nameOf))].filter((name) => name !== '');
  const others = names.length > 20 ? [...names.slice(0, 20), '…'] : names;
  throw new UserError(`the backup has no ${what} ${wanted}; it has ${others.join(', ') || 'none'}`);
}
