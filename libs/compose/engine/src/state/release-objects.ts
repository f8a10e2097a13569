// The Release objects of a project. Only a cluster with a release controller has them; all remote clusters have records.
import { isFinished, type Release, releases } from '#compose/releases';
import { compareText, type DeepReadonly, ignoring, objectKey } from '#machinery';
import { type ProjectObjects } from './project-objects';

export type LiveRelease = DeepReadonly<Release>;

/** Oldest first. Undefined if the cluster does not serve releases, or the user may not read them. */
export async function listReleaseObjects({
  client,
  namespace,
  project,
}: ProjectObjects): Promise<LiveRelease[] | undefined> {
  const list = await ignoring(client.list(releases, { namespace }), 'NotFound', 'Forbidden');
  return list?.items
    .filter(({ spec }) => spec.project === project)
    .sort((a, b) => compareText(a.spec.submittedAt ?? '', b.spec.submittedAt ?? ''));
}

/** Like `listReleaseObjects`, for a command that deploys. A gateway installs the resource at the first attempt to create a Release. */
export async function findReleaseObjects(objects: ProjectObjects): Promise<LiveRelease[] | undefined> {
  const found = await listReleaseObjects(objects);
  if (found !== undefined) return found;
  const probe = {
    metadata: { namespace: objects.namespace, name: 'probe' },
    spec: { project: objects.project, command: '', contentDigest: '' },
  };
  await ignoring(objects.client.create(releases, probe, { dryRun: true }), 'NotFound', 'Forbidden');
  return listReleaseObjects(objects);
}

export async function listUnfinishedReleases(objects: ProjectObjects): Promise<LiveRelease[]> {
  return (await listReleaseObjects(objects))?.filter((one) => !isFinished(one)) ?? [];
}

export async function requestCancel(
  { client }: ProjectObjects,
  release: LiveRelease,
  cancel: NonNullable<Release['spec']['cancel']>,
): Promise<void> {
  const patch = { metadata: { uid: release.metadata?.uid }, spec: { cancel } };
  await ignoring(client.patch(releases, objectKey(release), 'merge', patch), 'NotFound');
}

/** The controller stops a release that is deleted. */
export async function deleteReleaseObjects({ client }: ProjectObjects, doomed: readonly LiveRelease[]): Promise<void> {
  await Promise.all(doomed.map((release) => ignoring(client.delete(releases, objectKey(release)), 'NotFound')));
}
