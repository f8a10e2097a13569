import { type PodCondition, type PodStatus } from '#api';
import { compareText, type DeepReadonly, formatTime, withTransitionTime } from '#machinery';
import { postStartCondition, qosClassOf, survivesPostStartAnnotation } from '#pods';
import { conditionsOf, initializedVerdict } from './conditions';
import { containerStatusOf, endedStatuses } from './container-status';
import { phaseOf } from './phase';
import { containersOf } from './pod-containers';
import { podResourceStatus } from './pod-resources';
import { activeSandbox, type NodeProperties, type PodView, supersededRunning } from './pod-view';

/** Why the node ended or rejected a pod. */
export interface Verdict {
  readonly reason: string;
  readonly message: string;
  /** The node ended the pod, not its workload: the owner may ignore the failure (KEP-3329). */
  readonly isDisruption?: boolean;
}

/**
 * Computes a pod's status from its containers.
 *
 * @param previous the status last written. Start time, address and states of containers that no longer exist are taken
 * from it.
 * @param isTerminal no container will run again: the phase is Succeeded or Failed
 */
export function computeStatus(
  view: PodView,
  previous: DeepReadonly<PodStatus> | undefined,
  node: NodeProperties,
  isTerminal: boolean,
  verdict?: Verdict,
): PodStatus {
  const current = view.pod.status?.conditions;
  const pod = previous === undefined ? view.pod : { ...view.pod, status: previous };
  const statuses = (kinds: readonly string[], reported: DeepReadonly<PodStatus['containerStatuses']>) =>
    containersOf(pod)
      .filter(({ kind }) => kinds.includes(kind))
      .map((container) => {
        const before = reported?.find(({ name }) => name === container.spec.name);
        return containerStatusOf(view, container, before, node, isTerminal);
      });
  const found = {
    init: statuses(['init', 'sidecar'], previous?.initContainerStatuses),
    main: statuses(['main'], previous?.containerStatuses),
  };
  const { init, main } = isTerminal
    ? endedStatuses(found.init, found.main, initializedVerdict({ pod, phase: '', ...found }).status === 'True')
    : found;
  const ephemeral = statuses(['ephemeral'], previous?.ephemeralContainerStatuses);

  const isFinal = previous?.phase === 'Succeeded' || previous?.phase === 'Failed';
  const computed = verdict !== undefined ? 'Failed' : phaseOf(pod, { init, main }, isTerminal);
  const phase = isFinal ? previous.phase : computed;
  // Once a pod has ended, another one may take over what it uses. So it has not ended while a container may still run.
  const isEnding = phase === 'Failed' && !isFinal && !isTerminal;
  const disruption = isTerminal && verdict?.isDisruption === true ? verdict.message : undefined;
  const sandbox = activeSandbox(view);
  const isHostNetwork = pod.spec?.hostNetwork === true;
  const lastIp = view.hasLostAddress === true && !isTerminal ? undefined : (sandbox?.ip ?? previous?.podIP);
  const ip = isHostNetwork ? (sandbox === undefined ? previous?.podIP : node.hostIp) : lastIp;
  // The kubelet sets up the volumes first.
  const hasSandbox = !view.isMissingVolumes && sandbox !== undefined && (isHostNetwork || sandbox.ip !== undefined);
  const isRestartingAll = view.round === undefined ? undefined : supersededRunning(view).length > 0;

  const observedGeneration = pod.metadata?.generation;
  return {
    ...(observedGeneration === undefined ? {} : { observedGeneration }),
    phase: isEnding ? (previous?.phase ?? 'Pending') : phase,
    conditions: [
      ...conditionsOf({ pod, phase, init, main, hasSandbox, disruption, isRestartingAll, current }, view.now),
      ...(isTerminal ? [] : [...view.resize.conditions, ...postStartConditions(view, previous)]),
    ],
    ...(verdict === undefined || isEnding ? keep(previous) : { reason: verdict.reason, message: verdict.message }),
    hostIP: node.hostIp,
    hostIPs: addressesOf(node, node.hostIp).map((address) => ({ ip: address })),
    ...(ip === undefined ? {} : { podIP: ip, podIPs: addressesOf(node, ip).map((address) => ({ ip: address })) }),
    startTime: previous?.startTime ?? formatTime(view.now),
    ...(init.length === 0 ? {} : { initContainerStatuses: init }),
    containerStatuses: main.toSorted(byName),
    ...(ephemeral.length === 0 ? {} : { ephemeralContainerStatuses: ephemeral.toSorted(byName) }),
    qosClass: qosClassOf(pod),
    ...podResourceStatus(view.pod, view.resize.applied),
  };
}

function postStartConditions(view: PodView, previous: DeepReadonly<PodStatus> | undefined): PodCondition[] {
  if (view.pod.metadata?.annotations?.[survivesPostStartAnnotation] === undefined) return [];
  const hooks = view.containers.flatMap(({ id, state }) => (state === 'running' && view.health(id).postStart) || []);
  const hook = hooks.find(({ reason }) => reason === 'Failed') ?? hooks[0];
  return hook ? [withTransitionTime(previous, { type: postStartCondition, status: 'True', ...hook }, view.now)] : [];
}

function byName(a: { name: string }, b: { name: string }): number {
  return compareText(a.name, b.name);
}

/** The addresses of both IP families that belong to an IPv4 address. */
export function addressesOf({ ipv6Of }: Pick<NodeProperties, 'ipv6Of'>, ip: string): string[] {
  const ipv6 = ipv6Of?.(ip);
  return ipv6 === undefined ? [ip] : [ip, ipv6];
}

function keep(previous: DeepReadonly<PodStatus> | undefined): Partial<PodStatus> {
  const { reason, message } = previous ?? {};
  return { ...(reason === undefined ? {} : { reason }), ...(message === undefined ? {} : { message }) };
}

/** The status of a pod that this node rejects. */
export function rejectedStatus(pod: PodView['pod'], now: number, { reason, message }: Verdict): PodStatus {
  return {
    ...(pod.metadata?.generation === undefined ? {} : { observedGeneration: pod.metadata.generation }),
    phase: 'Failed',
    reason,
    message: `Pod was rejected: ${message}`,
    startTime: formatTime(now),
    qosClass: qosClassOf(pod),
  };
}
