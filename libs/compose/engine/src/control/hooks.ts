// A planned workload has all hooks of its service, so that its digest, images and variables include them. A deployed one differs.
import { type Container, type PodSpec, type PodTemplateSpec } from '#api';
import { isPreStartHook, type ServicePlan } from '#compose';
import { type DeepReadonly } from '#machinery';
import { survivesPostStartAnnotation } from '#pods';
import { containersOf } from '../state/image-facts';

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
 * @param kept the deployed template, if its pods are to stay. Earlier versions gave them all hooks
 */
export function adaptHooks(workload: ServicePlan['workload'], kept?: DeepReadonly<PodTemplateSpec>): void {
  const template: PodTemplateSpec = workload.spec?.template ?? {};
  if (!kept?.spec?.initContainers?.some(isPreStartHook)) template.spec = withoutPreStart(template.spec);
  if (kept === undefined && containersOf(template).some(({ lifecycle }) => lifecycle?.postStart !== undefined))
    Object.assign(template.metadata?.annotations ?? {}, { [survivesPostStartAnnotation]: 'true' });
}
