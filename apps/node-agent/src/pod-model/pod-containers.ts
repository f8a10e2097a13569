import { type Container, type EphemeralContainer, type Pod, type VolumeMount } from '#api';
import { type DeepReadonly } from '#machinery';
import { stopSignalPrefix } from '#pods';
import { type RuntimeInfo } from '#runtime';

export type PodObject = DeepReadonly<Pod>;
export type ContainerSpec = DeepReadonly<Container | EphemeralContainer>;

/** A sidecar is an init container with `restartPolicy: Always` (KEP-753). */
export type ContainerKind = 'init' | 'sidecar' | 'main' | 'ephemeral';

export interface PodContainer {
  readonly spec: ContainerSpec;
  readonly kind: ContainerKind;
}

/** All containers of a pod: init containers and sidecars in order, then main containers, then ephemeral ones. */
export function containersOf(pod: PodObject): readonly PodContainer[] {
  const { initContainers = [], containers = [], ephemeralContainers = [] } = pod.spec ?? { containers: [] };
  return [
    ...initContainers.map((spec): PodContainer => ({ spec, kind: isSidecar(spec) ? 'sidecar' : 'init' })),
    ...containers.map((spec): PodContainer => ({ spec, kind: 'main' })),
    ...ephemeralContainers.map((spec): PodContainer => ({ spec, kind: 'ephemeral' })),
  ];
}

export function findContainer(pod: PodObject, name: string): PodContainer | undefined {
  return containersOf(pod).find(({ spec }) => spec.name === name);
}

export function isSidecar(spec: ContainerSpec): boolean {
  return spec.restartPolicy === 'Always';
}

/** Critical pods, from the priority of the class `system-cluster-critical`, end last at a shutdown and are never evicted. */
export function isCriticalPod({ spec }: PodObject): boolean {
  return (spec?.priority ?? 0) >= 2_000_000_000;
}

/** `name_namespace(uid)`: how the kubelet writes a pod in messages. */
export function podText(pod: PodObject): string {
  return `${pod.metadata?.name}_${pod.metadata?.namespace}(${pod.metadata?.uid})`;
}

export function uidOf(pod: PodObject): string {
  return pod.metadata?.uid ?? '';
}

/** The field path of a container in events: `spec.containers{main}`. */
export function fieldPathOf(pod: PodObject, name: string): string {
  const list = {
    init: 'initContainers',
    sidecar: 'initContainers',
    main: 'containers',
    ephemeral: 'ephemeralContainers',
  };
  return `spec.${list[findContainer(pod, name)?.kind ?? 'main']}{${name}}`;
}

/** Runtimes report the feature for their default handler only, so pods with a RuntimeClass do not get it. */
export function supportsRecursiveReadOnly({ spec }: PodObject, info: RuntimeInfo | undefined): boolean {
  return info?.hasRecursiveReadOnlyMounts === true && (spec?.runtimeClassName ?? '') === '';
}

export function wantsRecursiveReadOnly({ recursiveReadOnly }: DeepReadonly<VolumeMount>): boolean {
  return recursiveReadOnly === 'Enabled' || recursiveReadOnly === 'IfPossible';
}

/** Whether the pod's status shows that a container was created, which happens after all volumes are set up. */
export function hasStarted({ status }: PodObject): boolean {
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return containers.some(({ containerID }) => containerID !== undefined);
}

/** Undefined if the image decides. */
export function stopSignalOf({ metadata }: PodObject, container: ContainerSpec): string | undefined {
  return container.lifecycle?.stopSignal ?? metadata?.annotations?.[`${stopSignalPrefix}${container.name}`];
}
