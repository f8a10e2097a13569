import { type Container, type Pod } from '#api';
import { type DeepReadonly } from '#machinery';
import { keepEverything } from '../common/status';

/** For `pods/ephemeralcontainers`: restores everything except the ephemeral containers. */
export function keepAllButEphemeralContainers(pod: Pod, old: DeepReadonly<Pod>): void {
  const wanted = pod.spec?.ephemeralContainers;
  keepEverything(pod, old);
  const { ephemeralContainers: _old, ...spec } = old.spec as NonNullable<Pod['spec']>;
  pod.spec = wanted === undefined ? spec : { ...spec, ephemeralContainers: wanted };
}

/**
 * For `pods/resize`: restores everything except resources and resize policies. Changes to the list of containers are
 * passed on, so that validation rejects them.
 */
export function keepAllButResources(pod: Pod, old: DeepReadonly<Pod>): void {
  const { containers, initContainers, resources } = pod.spec ?? {};
  keepEverything(pod, old);
  const { resources: _resources, initContainers: oldInit, ...spec } = old.spec as NonNullable<Pod['spec']>;
  pod.spec = {
    ...spec,
    containers: resized(spec.containers, containers ?? []),
    ...(initContainers === undefined ? {} : { initContainers: resized(oldInit ?? [], initContainers) }),
    ...(resources === undefined ? {} : { resources }),
  };
}

function resized(old: readonly Container[], wanted: readonly Container[]): Container[] {
  return wanted.map((change, index) => {
    const container = old[index];
    if (container?.name !== change.name) return change;
    const { resources: _resources, resizePolicy: _resizePolicy, ...rest } = container;
    return {
      ...rest,
      ...(change.resources === undefined ? {} : { resources: change.resources }),
      ...(change.resizePolicy === undefined ? {} : { resizePolicy: change.resizePolicy }),
    };
  });
}
