// A restore writes with an administrator's rights, into a namespace that it finds by name. That name may have another owner by now.
import { type Namespace, resources } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, type KubernetesObject, UserError } from '#machinery';
import { teamNames, teamOf } from '#teams';

type AnyNamespace = DeepReadonly<Namespace>;

/** How a restore treats the Namespace object. */
export interface NamespacePlan {
  readonly action: 'create' | 'replace' | 'keep';
  readonly manifest: KubernetesObject;
  readonly note?: string;
  /** The team that the namespace is in afterwards. */
  readonly team: string | undefined;
}

/** @throws UserError if the backup has the namespace in one team, and `existing` is another namespace, of another team */
export function checkSameTeam(saved: AnyNamespace | undefined, existing: AnyNamespace | undefined): void {
  const savedTeam = teamOf(saved);
  const currentTeam = teamOf(existing);
  if (savedTeam === undefined || currentTeam === undefined || savedTeam === currentTeam) return;
  if (saved?.metadata?.uid === existing?.metadata?.uid) return;
  throw new UserError(
    `the namespace ${existing?.metadata?.name} belongs to the team ${currentTeam}, but the backup has data of the team ${savedTeam}; choose another namespace with --as`,
  );
}

/**
 * What members wrote is harmless only under their team's rules. So a team's objects never go to a namespace without those rules,
 * and no restore takes a namespace out of its team.
 * @param manifest made from `saved`, with the name of the target
 * @param existing the namespace of that name in the cluster
 * @throws UserError
 */
export async function planNamespace(
  client: ObjectClient,
  { saved, manifest, existing }: { saved: AnyNamespace; manifest: KubernetesObject; existing?: AnyNamespace },
  overwrite: boolean,
): Promise<NamespacePlan> {
  const savedTeam = teamOf(saved);
  const currentTeam = teamOf(existing);
  const name = manifest.metadata?.name ?? '';
  if (savedTeam !== undefined && /^kube-|^nestor-users$/.test(name))
    throw new UserError(`the namespace ${name} belongs to the cluster, not to a team; choose another with --as`);
  if (existing === undefined) return { action: 'create', manifest, team: savedTeam };
  checkSameTeam(saved, existing);
  if (currentTeam !== undefined && currentTeam !== savedTeam)
    return { action: 'keep', manifest, team: currentTeam, note: `it stays in the team ${currentTeam}` };
  if (overwrite) return { action: 'replace', manifest, team: savedTeam };
  // If it is the saved namespace itself, an administrator has taken it out of the team since, and it has kept its Pod Security level.
  if (currentTeam === savedTeam || existing.metadata?.uid === saved.metadata?.uid)
    return { action: 'keep', manifest, team: currentTeam };
  const { items: pods } = await client.list(resources.pods, { namespace: name, limit: 1 });
  if (pods.length > 0 || name === 'default')
    throw new UserError(
      `the backup has objects of the team ${savedTeam}, but the namespace ${name} is in use and in no team; choose another with --as, or first run: nestor team set ${savedTeam} --namespace ${name}`,
    );
  // `nestor volume undelete` creates such an empty namespace, for example.
  const labels = { ...existing.metadata?.labels, ...manifest.metadata?.labels };
  const annotations = { ...existing.metadata?.annotations, ...manifest.metadata?.annotations };
  const joined = { ...manifest, metadata: { ...manifest.metadata, labels, annotations } };
  return { action: 'replace', manifest: joined, team: savedTeam, note: `it joins the team ${savedTeam}` };
}

/** A namespace that was being deleted during the backup may have lost its quota already. */
export function findMissingQuota(saved: AnyNamespace, quotas: readonly KubernetesObject[]): string | undefined {
  const team = teamOf(saved);
  const hasQuota = quotas.some(({ metadata }) => metadata?.name === teamNames.object && !metadata.deletionTimestamp);
  if (team === undefined || saved.metadata?.deletionTimestamp === undefined || hasQuota) return undefined;
  return `it was being deleted, and the backup lacks its quota; run nestor team set ${team}`;
}
