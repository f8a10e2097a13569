import { findCurrent, type ReleaseStatus, selectQueued, shortAuthorName } from '#compose/releases';
import { ignoring } from '#machinery';
import { type ProjectObjects } from '../state/project-objects';
import { listHistory, type ReleaseRecord } from '../state/records';
import { listReleaseObjects } from '../state/release-objects';

export interface ListedRelease extends Omit<ReleaseRecord, 'number' | 'status' | 'id' | 'returnedDigest'> {
  /** Absent for a release that waits, and for a removal until it has ended. */
  readonly number?: number;
  /** The name of its Release. Absent if the cluster has none for it. */
  readonly name?: string;
  /** `deployed`, `failed`, `unfinished`, or the phase of its Release in lower case, if that says more. */
  readonly status: string;
  /** Whether this is the release that serves. */
  readonly isCurrent: boolean;
  /** Why it has failed. Like `snapshots`, it is known for as long as the Release exists. */
  readonly failure?: string;
  /** The snapshots from before its Jobs. */
  readonly snapshots?: ReleaseStatus['snapshots'];
}

/** The history, and then the queue. */
export async function listReleases(objects: ProjectObjects): Promise<ListedRelease[]> {
  const [records, releases = []] = await Promise.all([
    listHistory(objects),
    ignoring(listReleaseObjects(objects), 'Forbidden'),
  ]);
  const current = findCurrent(records, releases);
  const recorded = records.map((record): ListedRelease => {
    const { id, returnedDigest: _, ...facts } = record;
    const release = releases.find(({ metadata }) => metadata?.uid === id);
    // Prefer the author that the gateway wrote into the Release: any editor of the namespace can change the record's ConfigMap.
    const author = release?.spec.author?.username ?? facts.author;
    const { phase, failure, snapshots } = release?.status ?? {};
    const saysMore = phase !== undefined && (phase === 'Cancelled' || facts.status === 'unfinished');
    const status = saysMore ? phase.toLowerCase() : facts.status;
    const name = release?.metadata?.name;
    return { ...facts, author, status, name, isCurrent: record === current, failure, snapshots };
  });
  const queued = selectQueued(records, releases).map(({ metadata, spec, status }): ListedRelease => ({
    number: status?.number,
    name: metadata?.name,
    time: metadata?.creationTimestamp ?? '',
    author: spec.author?.username ?? '',
    status: (status?.phase ?? 'Waiting').toLowerCase(),
    command: spec.command,
    images: spec.images ?? '',
    digest: '',
    ...spec.git,
    isCurrent: false,
  }));
  return [...recorded, ...queued];
}

/** The rows of `nestor compose releases`, with their heading. Scripts read the first four columns, and the images at the end. */
export function tabulateReleases(releases: readonly ListedRelease[]): string[][] {
  const rows = releases.map(({ number, name, time, author, status, command, images, isCurrent, ...git }) => {
    const commit = git.commit && `${git.commit.slice(0, 7)}${git.isDirty ? '+changes' : ''} ${git.subject}`;
    const identity = [String(number ?? name), time, shortAuthorName(author), status];
    return [...identity, isCurrent ? 'yes' : '', commit, command, images.replaceAll('\n', '; ')].map(
      (cell) => cell || '-',
    );
  });
  return [['RELEASE', 'TIME', 'AUTHOR', 'STATUS', 'CURRENT', 'COMMIT', 'COMMAND', 'IMAGES'], ...rows];
}
