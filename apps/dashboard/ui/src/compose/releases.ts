import type { ConfigMap } from '#api';
import type { GitState, Release, ReleasePhase } from '#compose/releases';
import { findCurrent, isFinished, selectQueued } from '#compose/releases/history';

export const releaseLabel = 'compose.nestor.dev/release-of';
/** Only a cluster of servers has this resource, and only after its first release. */
export const releaseResource = 'releases.compose.nestor.dev';

/** A record, a Release, or both. */
export interface ReleaseRow {
  key: string;
  /** Absent for a release that waits. */
  number: number | undefined;
  time: string | undefined;
  author: string;
  phase: ReleasePhase | 'Unfinished' | 'Unknown';
  command: string;
  images: string;
  git: GitState | undefined;
  returnedTo: number | undefined;
  /** Only a release whose record has its objects can be the target of a rollback. */
  hasRecord: boolean;
  /** Whether this is the release that serves. */
  isCurrent: boolean;
}

export const readPhase = ({ status }: Release): ReleasePhase => status?.phase ?? 'Waiting';

export const isUnderWay = (release: Release): boolean => !isFinished(release);

/** The project's name in the form of a label value, which is how the project's other objects carry it. */
export const readProjectName = ({ metadata, spec }: Release): string =>
  metadata?.labels?.[releaseLabel] ?? spec.project;

/** Oldest first, which is the order in which the controller takes them. */
export function sortReleases(releases: readonly Release[]): Release[] {
  const submittedAt = ({ metadata, spec }: Release) =>
    Date.parse(spec.submittedAt ?? metadata?.creationTimestamp ?? '');
  return releases.toSorted((a, b) => submittedAt(a) - submittedAt(b));
}

/**
 * The releases of one project, newest first.
 * @param releases oldest first
 */
export function mergeReleases(configMaps: readonly ConfigMap[], releases: readonly Release[]): ReleaseRow[] {
  const records = configMaps.map(parseRecord).sort((a, b) => a.number - b.number);
  const current = findCurrent(records, releases);
  const recorded = records.map((record): ReleaseRow => {
    const { id, status, author, digest, ...facts } = record;
    const release = releases.find(({ metadata }) => metadata?.uid === id);
    return {
      ...facts,
      key: `record ${record.number}`,
      // Prefer the author that the gateway wrote into the Release: any editor of the namespace can change the record's ConfigMap.
      author: release?.spec.author?.username ?? author,
      phase: readRecordPhase(status, release && readPhase(release)),
      hasRecord: digest !== '',
      isCurrent: record === current,
    };
  });
  return [...recorded, ...selectQueued(records, releases).map(describeRelease)].reverse();
}

function parseRecord({ data = {} }: ConfigMap) {
  const { id, number, time, author = '', status, command = '', images = '', commit, subject = '', returnedTo } = data;
  return {
    id,
    number: Number(number),
    time,
    author,
    status,
    digest: data['digest'],
    command,
    images,
    git: commit === undefined ? undefined : { commit, subject, isDirty: data['isDirty'] === 'true' },
    returnedTo: returnedTo === undefined ? undefined : Number(returnedTo),
  };
}

/** @param phase of its Release, if that still exists */
function readRecordPhase(status: string | undefined, phase: ReleasePhase | undefined): ReleaseRow['phase'] {
  if (phase === 'Cancelled') return phase;
  if (status === 'unfinished') return phase ?? 'Unfinished';
  if (status === 'deployed') return 'Deployed';
  return status === 'failed' ? 'Failed' : 'Unknown';
}

export function describeRelease(release: Release): ReleaseRow {
  const { metadata, spec, status } = release;
  return {
    key: `release ${metadata?.name}`,
    number: status?.number,
    time: metadata?.creationTimestamp,
    author: spec.author?.username ?? '',
    phase: readPhase(release),
    command: spec.command,
    images: spec.images ?? '',
    git: spec.git,
    returnedTo: status?.returnedTo,
    hasRecord: false,
    isCurrent: false,
  };
}

/** `#7 up web`, or only the command while the release has no number. */
export function formatRelease({ number, command }: ReleaseRow): string {
  return number === undefined ? command : `#${number} ${command}`;
}

/**
 * The last release that has failed or was ended halfway. `isResolved` says that a later one has succeeded.
 * @param releases oldest first
 */
export function findLastFailure(releases: readonly Release[]): { release: Release; isResolved: boolean } | undefined {
  const index = releases.findLastIndex((one) => {
    const wasCancelledHalfway = readPhase(one) === 'Cancelled' && one.status?.rollout !== undefined;
    return wasCancelledHalfway || ['Failed', 'Interrupted'].includes(readPhase(one));
  });
  const release = releases[index];
  const isResolved = releases.slice(index + 1).some((one) => readPhase(one) === 'Deployed');
  return release && { release, isResolved };
}
