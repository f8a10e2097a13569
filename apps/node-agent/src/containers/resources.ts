import { milliValue, parseQuantity, wholeValue, zeroQuantity } from '#machinery';
import { containerResources as containerTotals, podRequests, qosClassOf } from '#pods';
import { type ContainerResources } from '#runtime';
import { type ContainerSpec, findContainer, type PodObject } from '../pod-model/pod-containers';
import { enforcedPodLimits, withPodLimits } from '../pod-model/pod-resources';

const period = 100_000;
const systemNodeCritical = 2_000_001_000;

/** The cgroup settings of a container. On cgroup v2 the runtime converts CPU shares into weights. */
export function containerResources(
  pod: PodObject,
  container: ContainerSpec,
  memoryCapacity: number,
): ContainerResources {
  // Ephemeral containers are never resized, so an inherited limit would block lowering the pod limit.
  const inherited = findContainer(pod, container.name)?.kind === 'ephemeral' ? undefined : pod.spec?.resources;
  const { limits, requests } = withPodLimits(container.resources, inherited);
  const cpuLimit = milli(limits?.cpu);
  return {
    ...cgroupSettings(milli(requests?.cpu) || unclaimedShare(pod, 'cpu') || cpuLimit, cpuLimit, bytes(limits?.memory)),
    oomScoreAdj: oomScoreAdjust(pod, container, memoryCapacity),
  };
}

/** The settings of a pod's own cgroup. */
export function podCgroupResources(pod: PodObject): ContainerResources {
  const limits = enforcedPodLimits(pod);
  return cgroupSettings(
    Number(milliValue(podRequests(pod).get('cpu') ?? zeroQuantity)),
    Number(milliValue(limits.get('cpu') ?? zeroQuantity)),
    Number(wholeValue(limits.get('memory') ?? zeroQuantity)),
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
  const adjust = 1000 - Math.floor((1000 * (request + unclaimedShare(pod, 'memory'))) / memoryCapacity);
  return Math.min(999, Math.max(3, adjust));
}

function memoryRequest({ resources }: ContainerSpec): number {
  return bytes(resources?.requests?.memory ?? resources?.limits?.memory);
}

/** What the pod requests beyond its containers, divided evenly among them. In millicores or bytes. */
function unclaimedShare(pod: PodObject, name: 'cpu' | 'memory'): number {
  const { resources, containers = [], initContainers = [] } = pod.spec ?? {};
  const requested = resources?.requests?.[name];
  if (requested === undefined) return 0;
  const unit = name === 'cpu' ? milliValue : wholeValue;
  const unclaimed = unit(parseQuantity(requested)) - unit(containerTotals(pod, 'requests').get(name) ?? zeroQuantity);
  return Math.max(0, Math.floor(Number(unclaimed) / (containers.length + initContainers.length)));
}

function milli(quantity: string | undefined): number {
  return quantity === undefined ? 0 : Number(milliValue(parseQuantity(quantity)));
}

function bytes(quantity: string | undefined): number {
  return quantity === undefined ? 0 : Number(wholeValue(parseQuantity(quantity)));
}
