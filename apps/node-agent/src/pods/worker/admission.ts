import { type Node } from '#api';
import {
  addQuantities,
  type DeepReadonly,
  milliValue,
  parseQuantity,
  type Quantity,
  wholeValue,
  zeroQuantity,
} from '#machinery';
import {
  hostPortsConflict,
  hostPortsOf,
  podRequests,
  requiredNodeAffinity,
  type ResourceAmounts,
  untoleratedTaint,
} from '#pods';
import { type Allocatable } from '../../pod-model/downward';
import { type PodObject } from '../../pod-model/pod-containers';
import { type Verdict } from '../../pod-model/pod-status';

/** In the order in which they are checked. The others follow. */
const checkedFirst = ['cpu', 'memory', 'ephemeral-storage'];

export interface NodeRoom {
  readonly allocatable: Allocatable;
  readonly maxPods: number;
  readonly node: DeepReadonly<Node>;
  /** Other pods that are admitted and have not ended. */
  readonly pods: readonly PodObject[];
}

/**
 * The kubelet's admission check, since the scheduler may have decided on outdated information. Undefined: the pod is
 * admitted.
 */
export function admitPod(pod: PodObject, room: NodeRoom): Verdict | undefined {
  const { pods, maxPods, allocatable, node } = room;
  const wrongSystem = operatingSystemVerdict(pod);
  if (wrongSystem !== undefined) return wrongSystem;
  if (pods.length + 1 > maxPods) return outOf('pods', 1n, BigInt(pods.length), BigInt(maxPods));
  const wanted = podRequests(pod);
  let used: readonly ResourceAmounts[] | undefined;
  for (const name of new Set([...checkedFirst, ...wanted.keys()])) {
    const request = wanted.get(name) ?? zeroQuantity;
    // Extended resources that the node does not have belong to the cluster.
    if (request.nanos === 0n || allocatable[name] === undefined) continue;
    used ??= pods.map((other) => podRequests(other));
    const sum = used.map((requests) => requests.get(name) ?? zeroQuantity).reduce(addQuantities, zeroQuantity);
    const capacity = parseQuantity(allocatable[name]);
    const unit = unitOf(name);
    if (sum.nanos + request.nanos > capacity.nanos) return outOf(name, unit(request), unit(sum), unit(capacity));
  }
  if (requiredNodeAffinity(pod.spec)?.(node) === false) {
    return {
      reason: 'NodeAffinity',
      message: "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
    };
  }
  const ports = hostPortsOf(pod);
  if (ports.length > 0 && pods.some((other) => hostPortsConflict(ports, hostPortsOf(other)))) {
    return {
      reason: 'NodePorts',
      message: "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports",
    };
  }
  if (untoleratedTaint(pod.spec?.tolerations, node.spec?.taints, ['NoExecute']) !== undefined) {
    return {
      reason: 'TaintToleration',
      message: "Predicate TaintToleration failed: node(s) had taints that the pod didn't tolerate",
    };
  }
  return undefined;
}

function operatingSystemVerdict({ metadata, spec }: PodObject): Verdict | undefined {
  if ((metadata?.labels?.['kubernetes.io/os'] ?? 'linux') !== 'linux') {
    return {
      reason: 'PodOSSelectorNodeLabelDoesNotMatch',
      message: "Failed to admit pod as the `kubernetes.io/os` label doesn't match node label",
    };
  }
  if ((spec?.os?.name ?? 'linux') === 'linux') return undefined;
  return { reason: 'PodOSNotSupported', message: "Failed to admit pod as the OS field doesn't match node OS" };
}

/** Why a pod does not fit on the node, even if it were the only one. Undefined if it does. */
export function exceededCapacity(pod: PodObject, allocatable: Allocatable): string | undefined {
  const wanted = podRequests(pod);
  for (const name of ['memory', 'cpu'] as const) {
    if (allocatable[name] === undefined) continue;
    const request = wanted.get(name) ?? zeroQuantity;
    const capacity = parseQuantity(allocatable[name]);
    const unit = unitOf(name);
    if (request.nanos <= capacity.nanos) continue;
    return `Node didn't have enough capacity: ${name}, requested: ${unit(request)}, capacity: ${unit(capacity)}`;
  }
  return undefined;
}

function unitOf(name: string): (quantity: Quantity) => bigint {
  return name === 'cpu' ? milliValue : wholeValue;
}

function outOf(resource: string, requested: bigint, used: bigint, capacity: bigint): Verdict {
  const numbers = `requested: ${requested}, used: ${used}, capacity: ${capacity}`;
  return { reason: `OutOf${resource}`, message: `Node didn't have enough resource: ${resource}, ${numbers}` };
}
