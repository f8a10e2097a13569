import type { Pod } from '#api';

/**
 * Whether the container statuses are the last report of a node that is no longer ready. The node controller then sets only the pod's
 * Ready condition to False. A node that sets this condition to False itself always gives a reason.
 */
export function hasStaleStatus({ status }: Pod): boolean {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'False' && !ready.reason && status?.containerStatuses?.some((one) => one.ready) === true;
}
