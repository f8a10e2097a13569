// A planned workload has all hooks of its service, so that its digest, images and variables include them. A deployed one differs.
import { type Container, type PodSpec, type PodTemplateSpec } from '#api';
import { isPreStartHook, oneOffLabel, roleLabel, type ServicePlan } from '#compose';
import { type DeepReadonly } from '#machinery';
import { isPodTerminal, survivesPostStartAnnotation } from '#pods';
import { containersOf } from '../state/image-facts';
import { type LivePod } from '../state/pod-state';
import { type LiveObject } from '../state/project-objects';
import { hopelessReasons } from '../state/service-state';
import { type ApiSession } from '../state/session';

/** The `roleLabel` of the pod in which a service's `pre_start` hooks run. After a failure it stays, for as long as the service does not run. */
export const preStartRole = 'pre-start';

export function isHookPod({ kind, metadata }: LiveObject): boolean {
  return kind === 'Pod' && metadata?.labels?.[roleLabel] === preStartRole;
}

/** Whether the object is a pod of `run`. All pods that `ProjectObjects.owned` lists are those, or hooks. */
export function isRunPod(object: LiveObject): boolean {
  return object.kind === 'Pod' && !isHookPod(object);
}

/** The label of the service whose hooks the pod runs. */
export function hookedServiceOf({ metadata }: LiveObject): string {
  return metadata?.labels?.[oneOffLabel] ?? '';
}

/** Whether a hook runs, or one has ended and the next can start. Deleting the pod could then leave a migration half done. */
export function isHookUnderWay(pod: LivePod): boolean {
  const states = listContainerStatuses(pod).map(({ state }) => state);
  const hasBegun = states.some((state) => state?.running !== undefined || state?.terminated !== undefined);
  const isStuck = states.some((state) => hopelessReasons.test(state?.waiting?.reason ?? ''));
  return hasBegun && !isStuck && !isPodTerminal(pod);
}

/** Resolves when the pods are gone, and reports the hooks that this has cut short. */
export async function removeHookPods({ objects, reporter }: ApiSession, pods: readonly LiveObject[]): Promise<void> {
  for (const pod of pods) {
    const live = await objects.find(pod.kind, pod.metadata?.name);
    if (live === undefined || live.metadata?.uid !== pod.metadata?.uid) continue;
    await objects.remove([live]);
    if (isHookUnderWay(live)) reporter.say(`Hook pre_start of ${hookedServiceOf(live)} stopped`);
  }
}

export function listContainerStatuses({ status }: LivePod) {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

/** The hooks of a planned pod that run once for the whole service. */
export function listPreStartHooks(spec: PodSpec | undefined): Container[] {
  return spec?.initContainers?.filter(isPreStartHook) ?? [];
}

export function withoutPreStart<Spec extends DeepReadonly<PodSpec> | undefined>(spec: Spec): Spec {
  if (!spec?.initContainers?.some(isPreStartHook)) return spec;
  const others = spec.initContainers.filter((container) => !isPreStartHook(container));
  return { ...spec, initContainers: others.length === 0 ? undefined : others };
}

/**
 * Changes a planned workload: its replicas do not run the hooks of the whole service, and survive a `post_start` that fails.
 * @param kept the deployed template, if its pods are to stay
 */
export function adaptHooks(workload: ServicePlan['workload'], kept?: DeepReadonly<PodTemplateSpec>): void {
  const template: PodTemplateSpec = workload.spec?.template ?? {};
  template.spec = withoutPreStart(template.spec);
  if (kept === undefined && containersOf(template).some(({ lifecycle }) => lifecycle?.postStart !== undefined))
    Object.assign(template.metadata?.annotations ?? {}, { [survivesPostStartAnnotation]: 'true' });
}
