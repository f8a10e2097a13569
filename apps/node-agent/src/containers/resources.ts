import { milliValue, parseQuantity, wholeValue, zeroQuantity } from '#machinery';
import { containerResources as containerTotals, podLimits, podRequests, qosClassOf } from '#pods';
import { type ContainerResources } from '#runtime';
import { type ContainerSpec, findContainer, type PodObject } from '../pods/pod-containers';
import { withPodLimits } from '../pods/pod-resources';

const period = 100_000;
const systemNodeCritical = 2_000_001_000;

/** The cgroup settings of a container. On cgroup v2 the runtime converts CPU shares into weights. */
export function containerResources(
  pod: PodObject,
  container: ContainerSpec,
  memoryCapacity: number,
): ContainerResources {
  const { limits, requests } = withPodLimits(container.resources, pod.spec?.resources);
  const cpuLimit = milli(limits?.cpu);
  return {
    ...cgroupSettings(milli(requests?.cpu) || cpuLimit, cpuLimit, bytes(limits?.memory)),
    oomScoreAdj: oomScoreAdjust(pod, container, memoryCapacity),
  };
}

/** The settings of a pod's own cgroup. It has a limit if the pod states one, or if each of its containers does. */
export function podCgroupResources(pod: PodObject): ContainerResources {
  const { resources, containers = [], initContainers = [] } = pod.spec ?? {};
  const limits = podLimits(pod);
  const limitOf = (name: 'cpu' | 'memory') => {
    const isLimited = [...initContainers, ...containers].every(
      (container) => milli(withPodLimits(container.resources, resources).limits?.[name]) > 0,
    );
    return (isLimited ? limits.get(name) : undefined) ?? zeroQuantity;
  };
  return cgroupSettings(
    Number(milliValue(podRequests(pod).get('cpu') ?? zeroQuantity)),
    Number(milliValue(limitOf('cpu'))),
    Number(wholeValue(limitOf('memory'))),
  );
}

/** CPU is in millicores. A limit of 0 means none. */
function cgroupSettings(cpuRequest: number, cpuLimit: number, memoryLimitBytes: number): ContainerResources {
  return {
    cpuShares: Math.min(262_144, Math.max(2, Math.floor((cpuRequest * 1024) / 1000))),
    ...(cpuLimit === 0 ? {} : { cpuPeriod: period, cpuQuota: Math.max(1000, Math.floor((cpuLimit * period) / 1000)) }),
    ...(memoryLimitBytes === 0 ? {} : { memoryLimitBytes }),
  };
}

/**
 * The container's oom_score_adj, as the kubelet computes it: the higher, the earlier the kernel kills it when memory
 * runs out.
 */
export function oomScoreAdjust(pod: PodObject, container: ContainerSpec, memoryCapacity: number): number {
  if ((pod.spec?.priority ?? 0) >= systemNodeCritical) return -997;
  const qos = qosClassOf(pod);
  if (qos === 'Guaranteed') return -997;
  if (qos === 'BestEffort') return 1000;
  let request = memoryRequest(container);
  // A sidecar is not killed before the main containers that depend on it.
  if (findContainer(pod, container.name)?.kind === 'sidecar') {
    request = Math.max(request, Math.min(...(pod.spec?.containers ?? []).map(memoryRequest)));
  }
  const adjust = 1000 - Math.floor((1000 * (request + unclaimedMemoryShare(pod))) / memoryCapacity);
  return Math.min(999, Math.max(3, adjust));
}

function memoryRequest({ resources }: ContainerSpec): number {
  return bytes(resources?.requests?.memory ?? resources?.limits?.memory);
}

/** The memory that the pod requests beyond its containers, divided evenly among them. */
function unclaimedMemoryShare(pod: PodObject): number {
  const { resources, containers = [], initContainers = [] } = pod.spec ?? {};
  const requested = bytes(resources?.requests?.memory);
  if (requested === 0) return 0;
  const claimed = Number(wholeValue(containerTotals(pod, 'requests').get('memory') ?? zeroQuantity));
  return Math.floor((requested - claimed) / (containers.length + initContainers.length));
}

function milli(quantity: string | undefined): number {
  return quantity === undefined ? 0 : Number(milliValue(parseQuantity(quantity)));
}

function bytes(quantity: string | undefined): number {
  return quantity === undefined ? 0 : Number(wholeValue(parseQuantity(quantity)));
}
