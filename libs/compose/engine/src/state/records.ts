// A release is a ConfigMap, which viewers may read, and a Secret of the same name with the project's objects.
import { gunzipSync, gzipSync } from 'node:zlib';
import { resources, type Secret } from '#api';
import { labelValue, type Manifest, objectName, type ServicePlan } from '#compose';
import { formatPins, pinAnnotation, readPins } from '#images/pins';
import { errorMessage, ignoring, UserError } from '#machinery';
import { isWorkload, type ProjectObjects } from './project-objects';
import { type LiveWorkload } from './service-state';

/** Takes the place of the project's label, so that other commands do not load the releases. */
const releaseLabel = 'compose.nestor.dev/release-of';
const MAX_UNPACKED_BYTES = 16 * 2 ** 20;

export interface Release {
  readonly number: number;
  readonly time: string;
  /** Empty if it is unknown. */
  readonly author: string;
  readonly status: 'deployed' | 'failed';
  /** `up web`, `rollback 3`; empty for what ran before the first recorded `up`. */
  readonly command: string;
  /** A line for each service. */
  readonly images: string;
  /** The digest of its snapshot. */
  readonly digest: string;
}

export interface ReleaseContent {
  readonly manifests: readonly Manifest[];
  /** With the labels of services as keys and names. */
  readonly dependencies: Readonly<Record<string, ServicePlan['dependencies']>>;
}

/** Oldest first. */
export async function listReleases({ client, namespace, project }: ProjectObjects): Promise<Release[]> {
  const labelSelector = `${releaseLabel}=${labelValue(project)}`;
  const { items } = await client.list(resources.configMaps, { namespace, labelSelector });
  return items
    .map(({ data }) => ({ ...data, number: Number(data?.['number']) }) as Release)
    .sort((a, b) => a.number - b.number);
}

/** Rejects with AlreadyExists if a concurrent command has taken the number. */
export async function createRelease(objects: ProjectObjects, release: Release, content: ReleaseContent): Promise<void> {
  const { client, project } = objects;
  const json = Buffer.from(JSON.stringify(content));
  if (json.length > MAX_UNPACKED_BYTES) throw new UserError('the objects of the project exceed 16 MiB');
  const metadata = { ...releaseKey(objects, release), labels: { [releaseLabel]: labelValue(project) } };
  const pins = content.manifests.filter(isWorkload).flatMap(({ spec }: LiveWorkload) => [...readPins(spec?.template)]);
  await client.create(resources.configMaps, {
    // The gateways keep these versions of uploaded images.
    metadata: { ...metadata, annotations: { [pinAnnotation]: formatPins(pins) } },
    data: { ...release, number: String(release.number) },
  });
  try {
    await client.create(resources.secrets, { metadata, data: { 'v1.json.gz': gzipSync(json).toString('base64') } });
  } catch (error) {
    await deleteReleases(objects, [release]);
    throw error;
  }
}

export async function readRelease(objects: ProjectObjects, release: Release): Promise<ReleaseContent> {
  const { name } = releaseKey(objects, release);
  const secret = (await objects.find('Secret', name)) as Secret | undefined;
  try {
    const packed = Buffer.from(secret?.data?.['v1.json.gz'] ?? '', 'base64');
    return JSON.parse(gunzipSync(packed, { maxOutputLength: MAX_UNPACKED_BYTES }).toString()) as ReleaseContent;
  } catch (error) {
    throw new UserError(`secret/${name} is missing or damaged (${errorMessage(error)}); choose another release`);
  }
}

export async function deleteReleases(objects: ProjectObjects, releases: readonly Release[]): Promise<void> {
  for (const key of releases.map((release) => releaseKey(objects, release))) {
    await ignoring(objects.client.delete(resources.secrets, key), 'NotFound');
    await ignoring(objects.client.delete(resources.configMaps, key), 'NotFound');
  }
}

function releaseKey({ namespace, project }: ProjectObjects, { number }: Release) {
  // No config or secret of a Compose file gets a name with a dot.
  return { namespace, name: `${objectName(project)}.release-${number}` };
}
