import { type ContainerStatus, type PodCondition, type ResourceRequirements } from '#api';
import { type DeepReadonly, parseQuantity } from '#machinery';
import { type ContainerSpec, type PodObject } from './pod-containers';

export type Resources = DeepReadonly<ResourceRequirements>;

export interface Allocation {
  /** The resources of each container, by its name. */
  readonly containers: ReadonlyMap<string, Resources>;
  /** The pod-level resources (KEP-2837). */
  readonly pod: Resources;
}

const resizable = ['cpu', 'memory'] as const;
const kinds = ['limits', 'requests'] as const;

/** State of an in-place resize of a pod (KEP-1287). */
export interface ResizeState {
  /**
   * Actual resources of running containers, by container ID. They differ from the spec until the resize is complete.
   */
  readonly actual: ReadonlyMap<string, Resources>;
  /**
   * IDs of containers that must be restarted, because their resize policy requires it. The restart policy of the pod
   * does not matter.
   */
  readonly restarts: ReadonlySet<string>;
  /** The pod with the resources of the last resize that was completed. Absent unless a resize is in progress. */
  readonly applied?: PodObject;
  /** `PodResizePending` and `PodResizeInProgress`, if they are true. */
  readonly conditions: readonly PodCondition[];
}

/** An amount in units of 10⁻⁹; 0 if it is not set. */
export function amountOf(resources: Resources, kind: 'limits' | 'requests', name: 'cpu' | 'memory'): bigint {
  return parseQuantity(resources[kind]?.[name] ?? '0').nanos;
}

/** The resources, CPU or memory, whose limit or request differs. */
export function changedResources(before: Resources, after: Resources): readonly ('cpu' | 'memory')[] {
  return resizable.filter((name) => kinds.some((kind) => amountOf(before, kind, name) !== amountOf(after, kind, name)));
}

/** The resources in the pod's spec. */
export function desiredResources({ spec }: PodObject): Allocation {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  return {
    containers: new Map(containers.map(({ name, resources = {} }) => [name, resources])),
    pod: spec?.resources ?? {},
  };
}

/**
 * The resources that an earlier agent allocated to a running pod, as it reported them in the pod's status. Containers
 * without a status have the resources of the spec.
 * @param ofPod the pod-level resources
 */
export function reportedAllocation(pod: PodObject, ofPod: Resources): Allocation {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const allocation = new Map(desiredResources(pod).containers);
  for (const { name, containerID, allocatedResources, resources } of [...initContainerStatuses, ...containerStatuses]) {
    if (containerID === undefined || !allocation.has(name)) continue;
    const requests = allocatedResources ?? resources?.requests;
    allocation.set(name, {
      ...(resources?.limits === undefined ? {} : { limits: resources.limits }),
      ...(requests === undefined ? {} : { requests }),
    });
  }
  return { containers: allocation, pod: ofPod };
}

/** The pod with these resources instead of the resources in its spec. Returns the same object if nothing differs. */
export function withAllocation(pod: PodObject, allocation: Allocation): PodObject {
  const { spec } = pod;
  if (spec === undefined) return pod;
  const hasOtherPodResources = changedResources(spec.resources ?? {}, allocation.pod).length > 0;
  let isChanged = hasOtherPodResources;
  const allocated = <T extends ContainerSpec>(container: T): T => {
    const resources = allocation.containers.get(container.name);
    if (resources === undefined || changedResources(container.resources ?? {}, resources).length === 0) {
      return container;
    }
    isChanged = true;
    return { ...container, resources };
  };
  const containers = spec.containers.map(allocated);
  const initContainers = spec.initContainers?.map(allocated);
  if (!isChanged) return pod;
  return {
    ...pod,
    spec: {
      ...spec,
      containers,
      ...(initContainers === undefined ? {} : { initContainers }),
      ...(hasOtherPodResources ? { resources: allocation.pod } : {}),
    },
  };
}

/** `allocatedResources` and `resources` of a container status. `actual` is undefined unless the container runs. */
export function resourceStatus(allocated: Resources = {}, actual?: Resources): Partial<ContainerStatus> {
  const { requests } = allocated;
  const reported: Record<string, Record<string, string>> = {};
  for (const kind of kinds) {
    const amounts: Record<string, string> = { ...allocated[kind] };
    for (const name of actual === undefined ? [] : resizable) {
      const amount = actual?.[kind]?.[name];
      if (amount === undefined) delete amounts[name];
      else amounts[name] = amount;
    }
    if (Object.keys(amounts).length > 0) reported[kind] = amounts;
  }
  return {
    ...(requests === undefined ? {} : { allocatedResources: { ...requests } }),
    resources: reported,
  };
}
