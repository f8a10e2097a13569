import { formatQuantity, parseQuantity, quantityOf, quantityToNumber, zeroQuantity } from '#machinery';
import { podRequests } from '#pods';
import { type Shortage } from '../../node/node-pressure';
import { resolveAmount, signals, type StarvedResource } from '../../node/thresholds';
import { containersOf, type PodObject } from '../../pod-model/pod-containers';
import { significantAmount } from './claim-verdicts';

/** How much of the starved resource a pod uses. */
export interface Consumer {
  readonly pod: PodObject;
  /** Undefined if the pod does not run yet. */
  readonly used: number | undefined;
  /** By name. */
  readonly containers: ReadonlyMap<string, number>;
  /** The pod may have files that `used` lacks, as in a hostPath. */
  readonly hasUncountedFiles?: boolean;
}

/**
 * Sorts pods in the kubelet's order of eviction: those that do not run yet, those that use more than they request, lower priority,
 * larger use above the request.
 */
export function rankForEviction(consumers: readonly Consumer[], resource: StarvedResource): Consumer[] {
  const ranked = consumers.map((consumer) => {
    const { pod, used } = consumer;
    const excess = (used ?? 0) - quantityToNumber(podRequests(pod).get(resource) ?? zeroQuantity);
    const priority = pod.spec?.priority ?? 0;
    const isRunning = Number(used !== undefined);
    // Processes cannot be requested.
    const keys = resource === 'pids' ? [priority, isRunning] : [isRunning, Number(excess <= 0), priority];
    return { consumer, keys: [...keys, -excess] };
  });
  return ranked
    .sort((a, b) => a.keys.map((key, index) => key - (b.keys[index] ?? 0)).find((order) => order !== 0) ?? 0)
    .map(({ consumer }) => consumer);
}

/**
 * The pods whose eviction helps against a shortage of disk space.
 * @param isCausedByClaims then only a pod whose files alone would end the shortage is evicted
 */
export function worthEvicting(all: readonly Consumer[], shortage: Shortage, isCausedByClaims: boolean): Consumer[] {
  const limit = resolveAmount(shortage.threshold.amount, shortage.observation.capacity);
  const large = all.filter(({ used = 0 }) => used >= (isCausedByClaims ? limit : significantAmount(limit)));
  return large.length > 0 || isCausedByClaims ? large : all.filter(({ hasUncountedFiles }) => hasUncountedFiles);
}

/** The kubelet's message for the status and the event of an evicted pod. */
export function evictionMessage({ pod, containers }: Consumer, { threshold, observation }: Shortage): string {
  const { resource } = signals[threshold.signal];
  const isBytes = resource === 'memory' || resource === 'ephemeral-storage';
  const show = (value: number): string =>
    formatQuantity({ ...quantityOf(value), format: isBytes ? 'BinarySI' : 'DecimalSI' });
  const limit = resolveAmount(threshold.amount, observation.capacity);
  const offenders = (isBytes ? containersOf(pod) : []).flatMap(({ spec: { name, resources } }) => {
    const [used, request] = [containers.get(name) ?? 0, parseQuantity(resources?.requests?.[resource] ?? 0)];
    if (used <= quantityToNumber(request)) return [];
    return `Container ${name} was using ${show(used)}, request is ${formatQuantity(request)}, has larger consumption of ${resource}. `;
  });
  return [
    `The node was low on resource: ${resource}. `,
    `Threshold quantity: ${show(limit)}, available: ${show(observation.available)}. `,
    ...offenders,
  ].join('');
}
