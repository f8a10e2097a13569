import { membersAnnotation, type PodMember, serviceLabel, unhealthyAfterAnnotation } from '#compose';
import { type LivePod } from './pod-state';

/** Services that share a network share a pod. Returns the pod as each service sees it: with only that service's container. */
export function splitByService(pod: LivePod): LivePod[] {
  const text = pod.metadata?.annotations?.[membersAnnotation];
  if (text === undefined) return [pod];
  return (JSON.parse(text) as PodMember[]).map((member) => viewOf(pod, member));
}

function viewOf({ metadata, spec, status }: LivePod, member: PodMember): LivePod {
  const all = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const isOwn = ({ name }: { readonly name: string }): boolean => name === member.container;
  const isOwner = metadata?.labels?.[serviceLabel] === member.service;
  const ports = isOwner ? all.flatMap((container) => container.ports ?? []) : [];
  const containers = all.filter(isOwn).map((container) => ({ ...container, ports }));
  const containerStatuses = statuses.filter(isOwn);
  const exitCode = containerStatuses[0]?.state?.terminated?.exitCode;
  return {
    metadata: {
      ...metadata,
      labels: { ...metadata?.labels, [serviceLabel]: member.service },
      annotations: member.unhealthyAfter === undefined ? {} : { [unhealthyAfterAnnotation]: member.unhealthyAfter },
    },
    spec: { ...spec, initContainers: [], containers },
    status: {
      ...status,
      phase: finalPhaseOf(containers[0]?.restartPolicy, exitCode) ?? status?.phase,
      containerStatuses,
      initContainerStatuses: statuses.filter(({ name }) => member.hooks.includes(name)),
    },
  };
}

/** Undefined unless the container has ended for good. */
function finalPhaseOf(restartPolicy = 'Always', exitCode?: number): 'Succeeded' | 'Failed' | undefined {
  if (exitCode === undefined || restartPolicy === 'Always') return undefined;
  if (exitCode === 0) return 'Succeeded';
  return restartPolicy === 'Never' ? 'Failed' : undefined;
}
