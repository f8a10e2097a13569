import type { Pod } from '#api';

/** As `hasStaleStatus` of `#pods`, which the page cannot import: whether the container statuses are the last report of a lost node. */
export function hasStaleStatus({ status }: Pod): boolean {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  if (status?.phase === 'Succeeded' || status?.phase === 'Failed' || ready?.status !== 'False') return false;
  const wasReady = !ready.reason && status?.containerStatuses?.some((one) => one.ready) === true;
  return wasReady || ready.reason === 'NodeStatusUnknown';
}
