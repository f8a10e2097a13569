// The Release objects of a project. Only a cluster with a release controller has them; all remote clusters have records.
import { randomBytes } from 'node:crypto';
import { groupVersionPath } from '#api';
import { labelValue, objectName } from '#compose';
import { isFinished, type Release, releases, type ReleaseSpec } from '#compose/releases';
import { compareText, type DeepReadonly, hasReason, ignoring, isObject, objectKey } from '#machinery';
import { type ProjectObjects } from './project-objects';
import { releaseLabel } from './records';

export type LiveRelease = DeepReadonly<Release>;

/**
 * Oldest first. Undefined only if the cluster does not take Releases.
 * @throws Forbidden if it takes them, and the user may not list them
 */
export async function listReleaseObjects(objects: ProjectObjects): Promise<LiveRelease[] | undefined> {
  const { client, namespace, project } = objects;
  try {
    return (await client.list(releases, { namespace })).items
      .filter(({ spec }) => spec.project === project)
      .sort((a, b) => compareText(a.spec.submittedAt ?? '', b.spec.submittedAt ?? ''));
  } catch (error) {
    // Each cluster authorizes a request before it looks for the resource, and servers get the resource with their first Release.
    if (!hasReason(error, 'NotFound', 'Forbidden')) throw error;
    if (!(await takesReleases(objects))) return undefined;
    if (hasReason(error, 'Forbidden')) throw error;
    return [];
  }
}

async function takesReleases({ client }: ProjectObjects): Promise<boolean> {
  const path = groupVersionPath(releases.group, releases.version);
  const discovery: unknown = await ignoring(client.raw({ method: 'GET', path }), 'NotFound');
  return isObject(discovery) && discovery['kind'] === 'APIResourceList';
}

/** Puts a request into the project's queue. */
export async function createReleaseObject(
  { client, namespace, project }: ProjectObjects,
  spec: Omit<ReleaseSpec, 'project'>,
  annotations?: Record<string, string>,
): Promise<LiveRelease> {
  const key = { namespace, name: `${objectName(project)}-${randomBytes(4).toString('hex')}` };
  const metadata = { ...key, labels: { [releaseLabel]: labelValue(project) }, annotations };
  const created = await ignoring(client.create(releases, { metadata, spec: { project, ...spec } }), 'AlreadyExists');
  // The name is random, so it exists only if the response to an earlier attempt was lost.
  return created ?? client.get(releases, key);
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
