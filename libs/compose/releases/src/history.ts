import type { DeepReadonly } from '#machinery';
import type { Release } from './release';

/** The fields of a release's record that decide which release is current. */
interface RecordedOutcome {
  readonly number: number;
  /** The UID of its Release. */
  readonly id?: string;
  readonly status?: string;
  readonly returnedTo?: number;
}

export function isFinished({ status }: Pick<DeepReadonly<Release>, 'status'>): boolean {
  return !['Waiting', 'Running', 'Returning'].includes(status?.phase ?? 'Waiting');
}

/** The release that serves, by the records alone. Undefined if the last one has failed, and has not returned. */
export function findCurrent<Outcome extends RecordedOutcome>(records: readonly Outcome[]): Outcome | undefined {
  const last = records.at(-1);
  return last?.status === 'deployed' ? last : records.find(({ number }) => number === last?.returnedTo);
}

/**
 * Finds the record of the release that serves, and the Releases that are listed although they have no record.
 * Both arguments are sorted with the oldest first.
 */
export function mergeHistory<Outcome extends RecordedOutcome, Live extends DeepReadonly<Release>>(
  records: readonly Outcome[],
  releases: readonly Live[],
): { current: Outcome | undefined; unrecorded: Live[] } {
  const isRecorded = ({ metadata }: Live): boolean => records.some(({ id }) => id === metadata?.uid);
  const lastRecorded = releases.findLastIndex(isRecorded);
  const since = releases.filter((one, index) => !isRecorded(one) && (index > lastRecorded || !isFinished(one)));
  // If a release stopped halfway without a record, some services run its version, so no release is current.
  const lastEnded = since.findLast((one) => isFinished(one) && one.status?.rollout !== undefined)?.status;
  const isMixed = lastEnded?.number !== undefined || ['Replaced', 'Interrupted'].includes(lastEnded?.phase ?? '');
  // These have changed services, but left no record. A failed one had an author who was removed.
  const endedHalfway = releases.filter(
    (one) =>
      !isRecorded(one) &&
      !since.includes(one) &&
      ['Failed', 'Replaced', 'Interrupted'].includes(one.status?.phase ?? '') &&
      isBetweenRecords(one.status?.number, records),
  );
  return {
    current: isMixed ? undefined : findCurrent(records),
    unrecorded: [...endedHalfway, ...since.filter(({ status }) => status?.phase !== 'Unchanged')],
  };
}

/** A lower number may have had a record, which was pruned. */
function isBetweenRecords(number: number | undefined, records: readonly RecordedOutcome[]): boolean {
  return number !== undefined && number > (records[0]?.number ?? 0);
}

/** For a stable sort that keeps the releases without a number at the end. */
export function compareReleaseNumbers(a: { readonly number?: number }, b: { readonly number?: number }): number {
  return (a.number ?? Number.MAX_SAFE_INTEGER) - (b.number ?? Number.MAX_SAFE_INTEGER);
}
