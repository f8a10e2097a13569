import { compareQuantities, formatQuantity, goQuote, parseQuantity, quantityOf, zeroQuantity } from '#machinery';
import { podLimits } from '#pods';
import { type PodObject } from '../../pod-model/pod-containers';

const resource = 'ephemeral-storage';

/** What a pod has on the node's disk. */
export interface StorageUse {
  /** By name in the pod. */
  readonly volumes: ReadonlyMap<string, { readonly usedBytes: number; readonly isEphemeral: boolean }>;
  /** Files outside of volumes, and logs, by name of the container. */
  readonly containers: ReadonlyMap<string, number>;
}

/** Whether the sizes of the pod's volumes are limited. */
export function limitsVolumes({ spec }: PodObject): boolean {
  return (spec?.volumes ?? []).some(({ emptyDir }) => emptyDir?.sizeLimit != null);
}

/** Whether the containers' files are limited. */
export function limitsContainers(pod: PodObject): boolean {
  return podLimits(pod).has(resource);
}

export interface ExceededLimit {
  /** The kubelet's name for metrics. */
  readonly signal: string;
  readonly message: string;
}

/** Which limit of the pod is exceeded, in the kubelet's words. */
export function exceededLimit(pod: PodObject, { volumes, containers }: StorageUse): ExceededLimit | undefined {
  for (const { name, emptyDir } of pod.spec?.volumes ?? []) {
    const limit = parseQuantity(emptyDir?.sizeLimit ?? 0);
    const used = quantityOf(volumes.get(name)?.usedBytes ?? 0);
    if (limit.nanos > 0n && compareQuantities(used, limit) > 0) {
      const message = `Usage of EmptyDir volume ${goQuote(name)} exceeds the limit ${goQuote(formatQuantity(limit))}. `;
      return { signal: 'emptydirfs.limit', message };
    }
  }
  if (!limitsContainers(pod)) return undefined;
  const total = podLimits(pod).get(resource) ?? zeroQuantity;
  const ephemeral = [...volumes.values()].filter(({ isEphemeral }) => isEphemeral).map(({ usedBytes }) => usedBytes);
  const all = [...ephemeral, ...containers.values()].reduce((sum, bytes) => sum + bytes, 0);
  if (compareQuantities(quantityOf(all), total) > 0) {
    const message = `Pod ephemeral local storage usage exceeds the total limit of containers ${formatQuantity(total)}. `;
    return { signal: 'ephemeralpodfs.limit', message };
  }
  for (const { name, resources } of pod.spec?.containers ?? []) {
    const limit = parseQuantity(resources?.limits?.[resource] ?? 0);
    if (limit.nanos > 0n && compareQuantities(quantityOf(containers.get(name) ?? 0), limit) > 0) {
      const message = `Container ${name} exceeded its local ephemeral storage limit ${goQuote(formatQuantity(limit))}. `;
      return { signal: 'ephemeralcontainerfs.limit', message };
    }
  }
  return undefined;
}
