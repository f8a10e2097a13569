// The record of a release is what ran after it: a ConfigMap, which viewers may read, and a Secret of the same name with the project's objects.
// The records are the project's only history. A release reserves its record before it changes anything, and completes it at its end.
import { gunzipSync, gzipSync } from 'node:zlib';
import { resources, type Secret } from '#api';
import { labelValue, type Manifest, objectName, type ServicePlan } from '#compose';
import { type GitState } from '#compose/releases';
import { formatPins, pinAnnotation, readPins } from '#images/pins';
import { errorMessage, hasReason, ignoring, UserError } from '#machinery';
import { asJob, hasPods, type ProjectObjects } from './project-objects';

/** Takes the place of the project's label, so that other commands do not load the releases. */
export const releaseLabel = 'compose.nestor.dev/release-of';
const MAX_UNPACKED_BYTES = 16 * 2 ** 20;

export interface ReleaseRecord extends Partial<GitState> {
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
  /** The UID of its Release, or a random one. Version 0.3.0 wrote neither this field, nor the following ones, nor the commit. */
  readonly id?: string;
  /** For a failed release: the number of the release that it has returned to. */
  readonly returnedTo?: number;
  /** The digest of the project after that return, which has left the Jobs alone. */
  readonly returnedDigest?: string;
}

/** A record without content has an empty digest: its release runs, was cut off, or has failed and left nothing worth a rollback. */
export interface HistoryEntry extends Omit<ReleaseRecord, 'status'> {
  readonly status: ReleaseRecord['status'] | 'unfinished';
}

export interface RecordContent {
  readonly manifests: readonly Manifest[];
  /** With the labels of services as keys and names. */
  readonly dependencies: Readonly<Record<string, ServicePlan['dependencies']>>;
  /** The digests of the passwords and keys of earlier releases. Records of version 0.4.0 have none. */
  readonly earlierSecrets?: readonly string[];
}

/** Undefined if the release has no commit. The result has no undefined fields, because a record stores each field as text. */
export function gitStateOf(release: Partial<GitState> = {}): GitState | undefined {
  const { commit, subject = '', isDirty = false, committedAt, repository } = release;
  if (commit === undefined) return undefined;
  return { commit, subject, isDirty, ...(committedAt && { committedAt }), ...(repository && { repository }) };
}

/** All records, oldest first. */
export async function listHistory({ client, namespace, project }: ProjectObjects): Promise<HistoryEntry[]> {
  const labelSelector = `${releaseLabel}=${labelValue(project)}`;
  const { items } = await client.list(resources.configMaps, { namespace, labelSelector });
  return items.map(({ data = {} }) => parseRecord(data)).sort((a, b) => a.number - b.number);
}

/** The records to which a rollback can return, oldest first. */
export async function listRecords(objects: ProjectObjects): Promise<ReleaseRecord[]> {
  return (await listHistory(objects)).filter(hasContent);
}

export function hasContent(entry: HistoryEntry): entry is ReleaseRecord {
  return entry.digest !== '';
}

function parseRecord({ number, isDirty, returnedTo, ...texts }: Readonly<Record<string, string>>): HistoryEntry {
  return {
    ...texts,
    number: Number(number),
    ...(isDirty !== undefined && { isDirty: isDirty === 'true' }),
    ...(returnedTo !== undefined && { returnedTo: Number(returnedTo) }),
  } as HistoryEntry;
}

function formatRecord(fields: Partial<HistoryEntry>): Record<string, string> {
  return Object.fromEntries(Object.entries(fields).map(([field, value]) => [field, String(value)]));
}

export function markReturn(
  objects: ProjectObjects,
  failed: ReleaseRecord,
  target: ReleaseRecord,
  returnedDigest: string,
): Promise<void> {
  return patchRecord(objects, failed, { returnedTo: target.number, returnedDigest });
}

/** Ends a reserved record as `failed`, without content. */
export async function markFailure(
  objects: ProjectObjects,
  reserved: HistoryEntry,
  returned?: Required<Pick<HistoryEntry, 'returnedTo' | 'returnedDigest'>>,
): Promise<void> {
  await ignoring(objects.client.delete(resources.secrets, recordKey(objects, reserved)), 'NotFound');
  await patchRecord(objects, reserved, { status: 'failed', ...returned });
}

async function patchRecord(objects: ProjectObjects, entry: HistoryEntry, fields: Partial<HistoryEntry>): Promise<void> {
  const patch = { data: formatRecord(fields) };
  await ignoring(objects.client.patch(resources.configMaps, recordKey(objects, entry), 'merge', patch), 'NotFound');
}

/**
 * Creates a record, or completes the one that the release has reserved. The ConfigMap comes last, so no listed record lacks its Secret.
 * @param content absent: the Secret only takes its place in the quota
 * @throws UserError if a concurrent command has taken the number
 */
export async function createRecord(
  objects: ProjectObjects,
  release: HistoryEntry,
  content?: RecordContent,
): Promise<void> {
  const { client, project } = objects;
  const key = recordKey(objects, release);
  const reserved = await ignoring(client.get(resources.configMaps, key), 'NotFound');
  if (reserved !== undefined && (release.id === undefined || reserved.data?.['id'] !== release.id))
    throw new UserError(`another command has begun release ${release.number} meanwhile; try again`);
  const labels = { [releaseLabel]: labelValue(project) };
  const secret = { metadata: { ...key, labels }, data: content && { 'v1.json.gz': packRecord(content) } };
  const updated = reserved && (await ignoring(client.update(resources.secrets, secret), 'NotFound'));
  // An interrupted command may have left the Secret.
  if (!updated && !(await ignoring(client.create(resources.secrets, secret), 'AlreadyExists')))
    await client.update(resources.secrets, secret);
  const pins = (content?.manifests ?? [])
    .filter(hasPods)
    .map(asJob)
    .flatMap(({ spec }) => [...readPins(spec?.template)]);
  const configMap = {
    // The gateways keep these versions of uploaded images.
    metadata: { ...key, labels, annotations: { [pinAnnotation]: formatPins(pins) } },
    data: formatRecord(release),
  };
  if (reserved !== undefined) {
    await client.patch(resources.configMaps, key, 'merge', configMap);
    return;
  }
  try {
    await client.create(resources.configMaps, configMap);
  } catch (error) {
    // After other errors, the ConfigMap may exist.
    if (hasReason(error, 'Forbidden')) await ignoring(client.delete(resources.secrets, key), 'NotFound');
    throw error;
  }
}

function packRecord(content: RecordContent): string {
  const json = Buffer.from(JSON.stringify(content));
  if (json.length > MAX_UNPACKED_BYTES) throw new UserError('the objects of the project exceed 16 MiB');
  return gzipSync(json).toString('base64');
}

export async function readRecord(objects: ProjectObjects, release: ReleaseRecord): Promise<RecordContent> {
  const { name } = recordKey(objects, release);
  const secret = (await objects.find('Secret', name)) as Secret | undefined;
  try {
    const packed = Buffer.from(secret?.data?.['v1.json.gz'] ?? '', 'base64');
    return JSON.parse(gunzipSync(packed, { maxOutputLength: MAX_UNPACKED_BYTES }).toString()) as RecordContent;
  } catch (error) {
    throw new UserError(`secret/${name} is missing or damaged (${errorMessage(error)}); choose another release`);
  }
}

export async function deleteRecords(objects: ProjectObjects, releases: readonly HistoryEntry[]): Promise<void> {
  for (const key of releases.map((release) => recordKey(objects, release))) {
    await ignoring(objects.client.delete(resources.secrets, key), 'NotFound');
    await ignoring(objects.client.delete(resources.configMaps, key), 'NotFound');
  }
}

function recordKey({ namespace, project }: ProjectObjects, { number }: HistoryEntry) {
  // No config or secret of a Compose file gets a name with a dot.
  return { namespace, name: `${objectName(project)}.release-${number}` };
}
