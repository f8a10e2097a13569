import { type ContainerStatus } from '#api';
import { type DeepReadonly } from '#machinery';
import { type Field } from '../problem';
import { type ClusterView, nameOf, namespaceOf } from '../cluster-view';
import { type Of } from '../snapshot';
import { type Container, containersOf, type Workload } from '../workloads';

export interface ContainerInPod {
  readonly workload: Workload;
  readonly pod: Of<'Pod'>;
  readonly container: Container;
  readonly status: DeepReadonly<ContainerStatus>;
  /** In the pod spec. */
  readonly field: Field;
  /** An init container that must end, unlike a sidecar. */
  readonly isInit: boolean;
}

export function containersInPod(workload: Workload, pod: Of<'Pod'>): ContainerInPod[] {
  const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
  return containersOf(pod.spec ?? workload.spec).flatMap(({ container, field }) => {
    const status = statuses.find(({ name }) => name === container.name);
    const isInit = field[0] === 'initContainers' && container.restartPolicy !== 'Always';
    return status === undefined ? [] : { workload, pod, container, status, field, isInit };
  });
}

/** The events of the pod that are about this container, newest first. */
export function containerEvents(view: ClusterView, { pod, container }: ContainerInPod, reason: string): Of<'Event'>[] {
  return view
    .eventsOf(pod, reason)
    .filter(({ involvedObject: { fieldPath } }) => !fieldPath || fieldPath.includes(`{${container.name}}`));
}

/** The parameters of the step that reads the container's log. A container that runs again has its failure in the previous log. */
export function logParams({ pod, status }: ContainerInPod): { namespace: string; pod?: string; restartedPod?: string } {
  const hasRestarted = status.state?.running !== undefined && status.restartCount > 0;
  return { namespace: namespaceOf(pod), ...(hasRestarted ? { restartedPod: nameOf(pod) } : { pod: nameOf(pod) }) };
}
