import { type Namespace, resources, type RoleBinding } from '#api';
import { type ObjectClient } from '#client';
import { projectLabel } from '#compose';
import { controllerOf, type DeepReadonly, getOrCreate, ignoring, type KubernetesObject, UserError } from '#machinery';
import { teamOf, userNames } from '#teams';
import { type BackupContents, findSaved, type SavedObject, savedVolumeOf } from './backup-contents';
import {
  CLAIMS,
  creationRank,
  isDerived,
  isLeftRaised,
  isPlaceholder,
  isTeamLimit,
  NAMESPACES,
  QUOTAS,
  reasonToSkip,
  ROLE_BINDINGS,
  toManifest,
  UPLOADED_IMAGES,
} from './object-rules';
import { checkSameTeam, findMissingQuota, planNamespace } from './target-namespace';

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
  /** The object is the quota, the LimitRange or a policy of the namespace's team. */
  readonly isTeamLimit?: boolean;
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
    // With --as and another namespace, the administrator has chosen who gets the data.
    if ('claim' in part && part.as.namespace === part.claim.namespace)
      checkSameTeam(findSaved(contents, NAMESPACES, '', part.claim.namespace), home);
    const [group, plural] = saved.resource.split('/');
    const collection = `/${group === 'core' ? 'api' : 'apis'}/${manifest.apiVersion}${namespace === undefined ? '' : `/namespaces/${namespace}`}/${plural}`;
    const objects = await getOrCreate(lists, collection, () => listByName(client, collection));
    const existing = objects?.get(name);
    const isCopy = 'claim' in part && name !== part.claim.name && !existing?.metadata?.labels?.[projectLabel];
    const step = { saved, manifest: isCopy ? outsideProject(manifest) : manifest, collection, existing };
    const note =
      'node' in part && step.existing === undefined
        ? 'it has been deleted since; --claim restores it'
        : reasonToSkip(saved, namespace !== saved.object.metadata?.namespace, contents.objects);
    if (note !== undefined) steps.push({ ...step, action: 'skip', note });
    else if (objects === undefined && saved.resource !== UPLOADED_IMAGES)
      steps.push({
        ...step,
        action: 'skip',
        problem: `the cluster does not serve ${plural} in ${manifest.apiVersion}; install the CRD, and restore again`,
      });
    else if (step.existing === undefined || isPlaceholder(step.existing, saved))
      steps.push({ ...step, action: 'create' });
    else if (isLeftRaised(step.existing, saved)) steps.push({ ...step, action: 'replace' });
    else steps.push({ ...step, action: overwrite && isReplaceable(saved) ? 'replace' : 'keep' });
  }
  const guarded = await skipReusedUserNames(client, contents, await planTeam(client, steps, overwrite));
  return guarded.sort((a, b) => creationRank(a.saved) - creationRank(b.saved));
}

/** Decides about the Namespace, and about the limits of its team. Fails with a UserError. */
async function planTeam(client: ObjectClient, steps: Step[], overwrite: boolean): Promise<Step[]> {
  const own = steps.find(({ saved }) => saved.resource === NAMESPACES);
  if (own === undefined) return steps;
  const saved = own.saved.object;
  const { team, ...decision } = await planNamespace(client, { ...own, saved }, overwrite);
  const quotas = steps.filter((step) => step.saved.resource === QUOTAS).map((step) => step.saved.object);
  const problem = decision.action === 'create' ? findMissingQuota(saved, quotas) : undefined;
  return steps.map((step): Step => {
    if (step === own) return { ...step, ...decision, problem };
    if (!isTeamLimit(step.saved)) return step;
    // Outside a team, any editor can write a policy that would open the team's namespace.
    if (team !== teamOf(saved))
      return { ...step, action: 'skip', note: "it would set a team's limits, and the namespace's team has changed" };
    return { ...step, isTeamLimit: team !== undefined };
  });
}

/** A RoleBinding knows a user only by name. If that user was removed and the name was given out again, it may be another person. */
async function skipReusedUserNames(client: ObjectClient, contents: BackupContents, steps: Step[]): Promise<Step[]> {
  if (!steps.some(({ saved }) => saved.resource === ROLE_BINDINGS)) return steps;
  const { items: users } = await client.list(resources.serviceAccounts, { namespace: userNames.namespace });
  const reusedNames = users.flatMap(({ metadata: { name = '', uid } = {} }) => {
    const earlier = findSaved(contents, 'core/serviceaccounts', userNames.namespace, name);
    return earlier === undefined || earlier.metadata?.uid === uid ? [] : name;
  });
  return steps.map((step): Step => {
    if (step.saved.resource !== ROLE_BINDINGS || !['create', 'replace'].includes(step.action)) return step;
    const user = (step.manifest as RoleBinding).subjects?.find(
      ({ namespace, name }) => namespace === userNames.namespace && reusedNames.includes(name),
    );
    if (user === undefined) return step;
    const cause = `the user ${user.name} has been created anew since the backup`;
    return step.action === 'replace'
      ? { ...step, action: 'keep', note: cause }
      : { ...step, action: 'skip', problem: `${cause}; if it is the same person, run nestor user grant` };
  });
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

/** A claim with another name is no volume of the Compose project. Otherwise `compose down --volumes` would delete it. */
function outsideProject(claim: KubernetesObject): KubernetesObject {
  const omit = (map: Readonly<Record<string, string>> = {}): Record<string, string> =>
    Object.fromEntries(Object.entries(map).filter(([key]) => !key.startsWith('compose.nestor.dev/')));
  const { metadata } = claim;
  return {
    ...claim,
    metadata: { ...metadata, labels: omit(metadata?.labels), annotations: omit(metadata?.annotations) },
  };
}

function select(contents: BackupContents, part: Part): Pick<Step, 'saved' | 'manifest'>[] {
  const { objects, volumes } = contents;
  const namespaceOf = ({ resource, object: { metadata } }: SavedObject): string =>
    (resource === NAMESPACES ? metadata?.name : metadata?.namespace) ?? '';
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
  const nodeOf = ({ object }: SavedObject): string => {
    const bound = savedVolumeOf(contents, object)?.metadata?.name;
    return volumes.find(({ name }) => name === bound)?.node ?? '';
  };
  const advice = '. If a claim has moved there since the backup, give --claim NAMESPACE/NAME in place of --node';
  return matching(claims, nodeOf, part.node, 'volumes of the machine', advice).map((saved) => ({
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
  advice = '',
): SavedObject[] {
  const found = objects.filter((saved) => nameOf(saved) === wanted);
  if (found.length > 0) return found;
  const names = [...new Set(objects.map(nameOf))].filter((name) => name !== '');
  const others = names.length > 20 ? [...names.slice(0, 20), '…'] : names;
  throw new UserError(`the backup has no ${what} ${wanted}; it has ${others.join(', ') || 'none'}${advice}`);
}
