import { type Container, type Pod, type PodSpec, type PodStatus, type PodTemplateSpec } from '#api';
import { formatQuantity } from '#machinery';
import { containerResources, isPodLevelResource } from '#pods';
import { setContainerDefaults } from './container-defaults';
import { setRequestsToLimits, roundResourceList, roundResources } from './resource-defaults';
import { setVolumeDefaults } from './volume-defaults';

const GRACE_SECONDS = 30;
const HUGE_PAGES = 'hugepages-';

/** Defaults of pod specs, including those in templates. */
export function setPodSpecDefaults(spec: PodSpec): void {
  spec.dnsPolicy ||= 'ClusterFirst';
  spec.restartPolicy ||= 'Always';
  spec.securityContext ??= {};
  spec.terminationGracePeriodSeconds ??= GRACE_SECONDS;
  spec.schedulerName ||= 'default-scheduler';
  mirrorServiceAccount(spec);
  roundResourceList(spec.overhead);
  roundResources(spec.resources);
  for (const volume of spec.volumes ?? []) setVolumeDefaults(volume);
  for (const container of spec.initContainers ?? []) setContainerDefaults(container);
  for (const container of spec.containers ?? []) setContainerDefaults(container);
  for (const container of spec.ephemeralContainers ?? []) setContainerDefaults(container);
}

export function setPodTemplateDefaults(template: PodTemplateSpec | undefined): void {
  if (template?.spec !== undefined) setPodSpecDefaults(template.spec);
}

/** Defaults of pods only. In templates, new defaults would cause rollouts on upgrade. */
export function setPodDefaults(pod: Pod): void {
  const spec = (pod.spec ??= { containers: [] });
  setPodSpecDefaults(spec);
  spec.enableServiceLinks ??= true;
  if (spec.hostNetwork === true) setHostPorts([...(spec.containers ?? []), ...(spec.initContainers ?? [])]);
  for (const container of [...(spec.containers ?? []), ...(spec.initContainers ?? [])]) {
    setRequestsToLimits(container.resources);
  }
  setPodLevelRequests(spec);
  if (pod.status !== undefined) setStatusDefaults(pod.status);
}

function setStatusDefaults(status: PodStatus): void {
  // `podIP` is the first of `podIPs`. It decides, since older clients only change `podIP`.
  const first = status.podIPs?.[0]?.ip;
  if (status.podIP && first !== status.podIP) status.podIPs = [{ ip: status.podIP }];
  else if (first) status.podIP = first;
  for (const list of [status.containerStatuses, status.initContainerStatuses, status.ephemeralContainerStatuses]) {
    for (const container of list ?? []) {
      roundResourceList(container.allocatedResources);
      roundResources(container.resources);
    }
  }
}

/** Keeps `serviceAccount`, the deprecated name of `serviceAccountName`, equal to it. */
function mirrorServiceAccount(spec: PodSpec): void {
  if (spec.serviceAccount) spec.serviceAccountName ||= spec.serviceAccount;
  if (!spec.serviceAccountName) {
    delete spec.serviceAccountName;
    delete spec.serviceAccount;
  } else {
    spec.serviceAccount = spec.serviceAccountName;
  }
}

/** In the host's network namespace container ports are host ports. */
function setHostPorts(containers: readonly Container[]): void {
  for (const port of containers.flatMap((container) => container.ports ?? [])) port.hostPort ||= port.containerPort;
}

/**
 * Sets requests of pod-level resources (KEP-2837) for a pod with limits: the sum of its containers' requests, or else
 * its limit.
 */
function setPodLevelRequests(spec: PodSpec): void {
  const { resources } = spec;
  if (resources?.limits === undefined || Object.keys(resources.limits).length === 0) return;
  const requests = { ...resources.requests };
  for (const [name, amount] of containerResources({ spec }, 'requests')) {
    if (isPodLevelResource(name) && !name.startsWith(HUGE_PAGES)) requests[name] ??= formatQuantity(amount);
  }
  for (const [name, limit] of Object.entries(resources.limits)) {
    if (isPodLevelResource(name)) requests[name] ??= limit;
  }
  if (Object.keys(requests).length > 0) resources.requests = requests;
}
