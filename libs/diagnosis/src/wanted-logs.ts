import { isPodReady } from '#pods';
import { isOnLostNode, nameOf, namespaceOf } from './cluster-view';
import { type Context, contextOf } from './finding';
import { type LogRequest, type Of, type Snapshot } from './snapshot';
import { byAge } from './workloads';

/** Most ready containers are healthy, so their logs are worth only a few requests. */
const mostReadyLogs = 30;

/** The containers whose last lines may explain something, the most promising first. @param focus the only namespace whose ready containers matter */
export function wantedLogs(snapshot: Snapshot, focus?: string): LogRequest[] {
  const context = contextOf(snapshot);
  const isInFocus = ({ namespace }: LogRequest): boolean => namespace === (focus ?? namespace);
  const wanted = [...failingContainers(context), ...readyContainers(context).filter(isInFocus).slice(0, mostReadyLogs)];
  return wanted.sort((a, b) => Number(isInFocus(b)) - Number(isInFocus(a)));
}

/** The newest pod of each workload that seems to work. The newest workloads come first, because they are the least proven. */
function readyContainers({ workloads }: Context): LogRequest[] {
  return workloads.all
    .flatMap(({ pods }) => (pods.some(isTroubled) ? [] : (pods.filter(isPodReady).sort(byAge).at(-1) ?? [])))
    .sort((a, b) => byAge(b, a))
    .flatMap((pod) =>
      (pod.spec?.containers ?? []).map(({ name: container }) => ({
        namespace: namespaceOf(pod),
        pod: nameOf(pod),
        container,
        previous: false,
      })),
    );
}

/** One for each failing container of a workload, failed ones first. */
function failingContainers({ view, workloads }: Context): LogRequest[] {
  const wanted: (LogRequest & { hasFailed: boolean })[] = [];
  for (const { namespace, pods } of workloads.all) {
    const byContainer = new Map<string, (typeof wanted)[number]>();
    for (const pod of pods.filter(isTroubled).sort(byAge)) {
      if (isOnLostNode(view, pod)) continue;
      const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
      for (const { name, ready, state, lastState, restartCount } of [...initContainerStatuses, ...containerStatuses]) {
        const hasFailed = Boolean(state?.terminated?.exitCode) || restartCount > 0;
        if (!hasFailed && (ready || state?.running === undefined)) continue;
        if (!hasFailed && byContainer.get(name)?.hasFailed) continue;
        const previous = state?.terminated === undefined && lastState?.terminated !== undefined;
        byContainer.set(name, { namespace, pod: nameOf(pod), container: name, previous, hasFailed });
      }
    }
    wanted.push(...byContainer.values());
  }
  return wanted
    .sort((a, b) => Number(b.hasFailed) - Number(a.hasFailed))
    .map(({ hasFailed: _hasFailed, ...request }) => request);
}

function isTroubled(pod: Of<'Pod'>): boolean {
  if (pod.status?.phase === 'Succeeded' || pod.metadata?.deletionTimestamp !== undefined) return false;
  // A crashing container without a readiness probe is ready between its crashes.
  return !isPodReady(pod) || (pod.status?.containerStatuses ?? []).some(({ restartCount }) => restartCount > 1);
}
