import { type ContainerStatus, type RuntimeInfo, type SandboxStatus } from '#runtime';
import { type ContainerSpec, findContainer, type PodObject } from './pod-containers';
import { type ResizeState } from './resources';
import { restartsAllContainers, roundOf } from './restart-policy';

/** Health of one running container, from its probes and hooks. */
export interface ContainerHealth {
  /** The postStart hook has ended, and the startup probe, if there is one, has succeeded. */
  readonly isStarted: boolean;
  readonly isReady: boolean;
  /** The probe whose failure requires a restart. */
  readonly failedProbe?: 'liveness' | 'startup';
  /** Absent if the postStart hook has succeeded, or there is none. */
  readonly postStart?: { readonly reason: 'Running' | 'Failed'; readonly message?: string };
}

export interface Waiting {
  readonly reason: string;
  readonly message?: string;
}

/**
 * A snapshot of everything known about a pod: the input of the pure functions `decide` and `computeStatus`. It holds
 * agent memory only where neither the runtime nor the API has the fact.
 */
export interface PodView {
  /** With the resources that are allocated to it. */
  readonly pod: PodObject;
  /** Wall-clock milliseconds. */
  readonly now: number;
  /** Newest first. */
  readonly sandboxes: readonly SandboxStatus[];
  /** Newest first. */
  readonly containers: readonly ContainerStatus[];
  /** The pod's last address may belong to another pod by now. A sandbox that still has it must be replaced. */
  readonly hasLostAddress?: boolean;
  /** See `currentRound`. Absent: the pod has no rule that restarts all containers. */
  readonly round?: number;
  health(containerId: string): ContainerHealth;
  /** When containers that are being stopped will be killed, by container ID. Wall-clock milliseconds. */
  readonly stopping: ReadonlyMap<string, number>;
  /** When a container that ended at `finishedAt` may be restarted. Undefined: now. */
  blockedUntil(container: string, finishedAt: number): number | undefined;
  /** The last start error of each container, by name. */
  readonly startErrors: ReadonlyMap<string, Waiting>;
  readonly resize: ResizeState;
  /** By name, the IDs of containers that were stopped for a new image. They get a successor, whatever the restart policy. */
  readonly replaced?: Readonly<Record<string, string>>;
  /** Some volumes of a starting pod are not set up yet. */
  readonly isMissingVolumes?: boolean;
  /** The hash of the container in the current spec. */
  hashOf(container: string): string;
  /** Set if the pod is terminating: deleted, or past its deadline. */
  readonly termination?: {
    /** When the termination began, wall-clock milliseconds. */
    readonly since: number;
    readonly graceSeconds: number;
  };
}

/** The newest container with this name. */
export function latestOf(view: Pick<PodView, 'containers'>, name: string): ContainerStatus | undefined {
  return view.containers.find((container) => container.name === name);
}

/** Whether a container is from before a restart of all containers. Ephemeral containers are not restarted. */
export function isSuperseded({ pod, round }: Pick<PodView, 'pod' | 'round'>, container: ContainerStatus): boolean {
  return round !== undefined && roundOf(container) < round && findContainer(pod, container.name)?.kind !== 'ephemeral';
}

/** Whether a container restarts only because another one has caused a restart of all. It gets no back-off for that. */
export function isRestartedWithOthers(view: Pick<PodView, 'pod' | 'round'>, container: ContainerStatus): boolean {
  const spec = isSuperseded(view, container) ? findContainer(view.pod, container.name)?.spec : undefined;
  return spec !== undefined && !restartsAllContainers(spec, container.exitCode ?? 0);
}

/** The containers that still run although all containers have to restart. */
export function supersededRunning(view: Pick<PodView, 'pod' | 'round' | 'containers'>): readonly ContainerStatus[] {
  return view.containers.filter((container) => container.state === 'running' && isSuperseded(view, container));
}

/** ID of the running container whose process namespace an ephemeral container joins. */
export function runningTargetOf(view: Pick<PodView, 'containers'>, container: ContainerSpec): string | undefined {
  const name = 'targetContainerName' in container ? container.targetContainerName : undefined;
  const target = name === undefined ? undefined : latestOf(view, name);
  return target?.state === 'running' ? target.id : undefined;
}

/** The sandbox to run containers in: the newest, if it is ready. */
export function activeSandbox(view: Pick<PodView, 'sandboxes'>): SandboxStatus | undefined {
  const [newest] = view.sandboxes;
  return newest?.state === 'ready' ? newest : undefined;
}

/** The properties of a node that are needed to compute the status of its pods. */
export interface NodeProperties {
  readonly hostIp: string;
  /** Dual stack: maps the IPv4 address of the node or of a pod to its IPv6 address. Absent in an IPv4-only cluster. */
  readonly ipv6Of?: (ip: string) => string | undefined;
  /** Prefix of container IDs, for instance `docker`. */
  readonly runtimeName: string;
  /** The latest result of `runtime.info()`. Undefined until a call has succeeded. */
  readonly runtimeInfo?: RuntimeInfo;
}
