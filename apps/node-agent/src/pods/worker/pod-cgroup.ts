import { type PodObject, uidOf } from '../pod-containers';
import { type WorkerContext } from './worker-context';

/** Records a warning if a pod has pod-level limits, but no cgroup that enforces them for all its containers together. */
export async function warnIfLimitsAreNotShared(
  { runtime: { podCgroups }, recorder }: Pick<WorkerContext, 'runtime' | 'recorder'>,
  pod: PodObject,
): Promise<void> {
  if (podCgroups === undefined || pod.spec?.resources?.limits === undefined) return;
  if (await podCgroups.exists(uidOf(pod))) return;
  const message = 'The pod has no cgroup of its own: its limits apply to each container, not to their sum';
  recorder.event(pod, 'Warning', 'PodLimitsNotShared', message);
}
