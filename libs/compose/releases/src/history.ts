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

/**
 * The release that serves. Undefined if the last one has stopped halfway, or has failed and has not returned.
 * @param records oldest first
 * @param releases a release that is under way does not count until it has its outcome
 */
export function findCurrent<Outcome extends RecordedOutcome>(
  records: readonly Outcome[],
  releases: readonly DeepReadonly<Release>[] = [],
): Outcome | undefined {
  const underWay = releases.filter((one) => !isFinished(one)).map(({ metadata }) => metadata?.uid);
  const last = records.findLast(({ id, status }) => status !== 'unfinished' || !underWay.includes(id));
  return last?.status === 'deployed' ? last : records.find(({ number }) => number === last?.returnedTo);
}

/** The Releases in the queue that have no record yet. Lists show them after the history. */
export function selectQueued<Live extends DeepReadonly<Release>>(
  records: readonly RecordedOutcome[],
  releases: readonly Live[],
): Live[] {
  return releases.filter((one) => !isFinished(one) && !records.some(({ id }) => id === one.metadata?.uid));
}
