// A service without a health check counts as running between its crashes, so a rollout may not have noticed them.
import { resources } from '#api';
import { type Manifest } from '#compose';
import { pollUntil } from '#machinery';
import { Observer } from '../state/observer';
import { type LivePod, podStateOf } from '../state/pod-state';
import { serviceOf } from '../state/project-objects';
import { selectPods } from '../state/service-state';
import { type ApiSession } from '../state/session';

/** A container that has exited, such as for a database that was not ready yet, has recovered when it has run for this long. */
const STABLE_MS = 10_000;
/** Leaves room for the first pauses of the node's back-off. */
const RECOVERY_WAIT = { timeoutMs: 60_000, intervalMs: 1000 };

/**
 * Returns at once if no container of these workloads has exited.
 * @throws ServiceFailure if one does not recover
 */
export async function requireStablePods(session: ApiSession, started: readonly Manifest[]): Promise<void> {
  const { objects } = session;
  let crashing = started.filter(({ kind }) => kind !== 'Job');
  const isUnstable = (pod: LivePod): boolean => {
    const now = objects.clock.now();
    const { state, restarts } = podStateOf(pod, now);
    const since = pod.status?.containerStatuses?.[0]?.state?.running?.startedAt ?? '';
    return state === 'restarting' || (state === 'running' && restarts > 0 && now - Date.parse(since) < STABLE_MS);
  };
  const haveRecovered = async (): Promise<boolean> => {
    const pods = await objects.list(resources.pods);
    crashing = crashing.filter((workload) => selectPods(workload, pods).some(isUnstable));
    return crashing.length === 0;
  };
  if (crashing.length === 0 || (await pollUntil(objects.clock, RECOVERY_WAIT, haveRecovered))) return;
  throw await new Observer(session, 0).explain(
    crashing.map((object) => ({
      object,
      service: serviceOf(object),
      message: `service ${serviceOf(object)} keeps exiting`,
    })),
  );
}
