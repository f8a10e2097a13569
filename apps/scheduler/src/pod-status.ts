import { type Pod, type PodCondition, type PodStatus, resources } from '#api';
import { type ControllerDependencies } from '#controller';
import {
  type Clock,
  type DeepReadonly,
  findCondition,
  hasReason,
  keyOf,
  parseKey,
  withTransitionTime,
} from '#machinery';

type Dependencies = Pick<ControllerDependencies, 'client' | 'clock' | 'logger'>;

/** Changes the status of a pod. Does nothing if the pod no longer exists; logs other errors and returns false. */
export async function patchStatus(
  { client, logger }: Dependencies,
  pod: DeepReadonly<Pod>,
  status: { [Key in keyof PodStatus]: PodStatus[Key] | null },
): Promise<boolean> {
  const patch = { metadata: { uid: pod.metadata?.uid }, status };
  try {
    await client.patch(resources.pods, parseKey(keyOf(pod)), 'strategic', patch, { subresource: 'status' });
    return true;
  } catch (error) {
    if (hasReason(error, 'NotFound', 'Conflict')) return true;
    logger.warn({ err: error, pod: keyOf(pod) }, 'cannot write the status of the pod');
    return false;
  }
}

/** The condition as it is to be written; undefined if the pod has it already. */
export function changedCondition(
  pod: DeepReadonly<Pod>,
  wanted: Pick<PodCondition, 'type' | 'status' | 'reason' | 'message'>,
  clock: Clock,
): PodCondition | undefined {
  const current = findCondition(pod.status, wanted.type);
  if (current?.status === wanted.status && current.reason === wanted.reason && current.message === wanted.message)
    return undefined;
  return withTransitionTime(pod.status, { ...wanted, observedGeneration: pod.metadata?.generation }, clock.now());
}
