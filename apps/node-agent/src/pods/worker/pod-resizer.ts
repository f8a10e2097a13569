import { type PodCondition } from '#api';
import { type EventRecorder } from '#controller';
import { type Clock, errorMessage, findCondition, formatTime, goQuote } from '#machinery';
import { type ContainerResources, type ContainerRuntime, type ContainerStatus } from '#runtime';
import { containerResources, podCgroupResources } from '../../containers/resources';
import { type LocalNode } from '../../node/local-node';
import { type NodePods } from '../../node/node-pods';
import { containersOf, type ContainerSpec, type PodObject, uidOf } from '../../pod-model/pod-containers';
import { reportedPodResources, withPodLimits } from '../../pod-model/pod-resources';
import {
  type Allocation,
  amountOf,
  changedResources,
  desiredResources,
  reportedAllocation,
  type ResizeState,
  type Resources,
  withAllocation,
} from '../../pod-model/resources';
import { exceededCapacity } from './admission';
import { type PodAdmission } from './pod-admission';
import { resizeMessage } from './resize-message';
import { warnIfLimitsAreNotShared } from './unsupported-fields';

const retryMs = 10_000;

/** `actual` and `wanted` include the limits that the container inherits from its pod. */
interface Change {
  readonly id: string;
  readonly container: ContainerSpec;
  readonly actual: Resources;
  readonly wanted: Resources;
}

/**
 * Resizes the containers of one pod in place (KEP-1287). The resources in the pod's spec are desired. They are
 * allocated as soon as they fit on the node. Then the actual resources of running containers are changed to the
 * allocated ones.
 */
export class PodResizer implements ResizeState {
  readonly actual = new Map<string, Resources>();
  readonly restarts = new Set<string>();
  /** When to retry a failed resize, wall-clock milliseconds. */
  retryAt: number | undefined;
  /** The pod-level resources whose limits running containers have inherited, by container ID. */
  private readonly inherited = new Map<string, Resources>();
  private allocation: Allocation | undefined;
  /** While a resize is in progress: the pod with the resources that it had before. */
  applied: PodObject | undefined;
  /** The limits of the pod's cgroup while a resize is in progress. */
  private raised: ContainerResources = {};
  private pending: PodCondition | undefined;
  private inProgress: PodCondition | undefined;
  private last: { readonly pod: PodObject; readonly allocation: Allocation; readonly allocated: PodObject } | undefined;

  constructor(
    private readonly runtime: ContainerRuntime,
    private readonly clock: Clock,
    private readonly recorder: EventRecorder,
    private readonly node: LocalNode,
    private readonly pods: NodePods,
    private readonly admission: PodAdmission,
  ) {}

  get conditions(): readonly PodCondition[] {
    return [this.pending, this.inProgress].filter((condition) => condition !== undefined);
  }

  /** The desired resources do not fit beside the other pods at the moment. */
  get isDeferred(): boolean {
    return this.pending?.reason === 'Deferred';
  }

  /** To be called when the pod is admitted. `isRunning` means that an earlier agent has already started the pod. */
  begin(pod: PodObject, isRunning: boolean): void {
    const reported = (of: 'allocated' | 'applied'): Allocation =>
      reportedAllocation(pod, reportedPodResources(pod, of));
    this.allocation = isRunning ? reported('allocated') : desiredResources(pod);
    this.pending = findCondition(pod.status, 'PodResizePending');
    this.inProgress = findCondition(pod.status, 'PodResizeInProgress');
    if (this.inProgress !== undefined) this.applied = withAllocation(pod, reported('applied'));
  }

  /** The pod with its allocated resources. */
  allocatedPod(pod: PodObject): PodObject {
    const { allocation, last } = this;
    if (allocation === undefined) return pod;
    if (last?.pod === pod && last.allocation === allocation) return last.allocated;
    const allocated = withAllocation(pod, allocation);
    this.last = { pod, allocation, allocated };
    return allocated;
  }

  /**
   * Allocates the desired resources if they fit, and applies them to running containers.
   * @param containers newest first
   */
  async resize(pod: PodObject, containers: readonly ContainerStatus[]): Promise<void> {
    this.retryAt = undefined;
    this.observe(pod, containers);
    this.allocate(pod);
    const allocated = this.allocatedPod(pod);
    const changes = this.changesOf(allocated, containers);
    if (changes.length === 0 && this.inProgress === undefined) return;
    this.inProgress ??= this.condition('PodResizeInProgress', pod);
    const { podCgroups } = this.runtime;
    const before = { ...podCgroupResources(this.applied ?? allocated), ...this.raised };
    const after = podCgroupResources(allocated);
    try {
      await this.checkMemoryUsage(allocated, changes, before, after);
      // The pod limit must cover the container limits: raise it before resizing containers, lower it afterwards.
      this.raised = higherLimits(before, after);
      await podCgroups?.update(uidOf(pod), this.raised);
      await this.apply(allocated, changes);
      if (this.changesOf(allocated, containers).length > 0) return;
      await podCgroups?.update(uidOf(pod), after);
      await warnIfLimitsAreNotShared(this.runtime, this.recorder, allocated);
    } catch (error) {
      return this.fail(allocated, errorMessage(error));
    }
    this.complete(allocated);
  }

  /**
   * Records the actual resources of new containers: those allocated when this agent started them, or those in the
   * status if an earlier agent did.
   */
  private observe(pod: PodObject, containers: readonly ContainerStatus[]): void {
    const ids = new Set(containers.map(({ id }) => id));
    for (const id of this.actual.keys()) if (!ids.has(id)) this.actual.delete(id);
    for (const id of this.inherited.keys()) if (!ids.has(id)) this.inherited.delete(id);
    for (const id of this.restarts) if (!ids.has(id)) this.restarts.delete(id);
    const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
    for (const { id, name, state } of containers) {
      if (state !== 'running' || this.actual.has(id)) continue;
      const status = [...initContainerStatuses, ...containerStatuses].find(({ containerID }) =>
        containerID?.endsWith(`//${id}`),
      );
      this.actual.set(id, (status === undefined ? this.allocation?.containers.get(name) : status.resources) ?? {});
      const before = status === undefined ? undefined : this.applied?.spec?.resources;
      this.inherited.set(id, before ?? this.allocation?.pod ?? {});
    }
  }

  private allocate(pod: PodObject): void {
    if (this.allocatedPod(pod) === pod) {
      this.pending = undefined;
      return;
    }
    const infeasible = exceededCapacity(pod, this.node.allocatable);
    const message = infeasible ?? this.admission.check(pod)?.message;
    if (message !== undefined) return this.postpone(pod, infeasible === undefined ? 'Deferred' : 'Infeasible', message);
    this.pending = undefined;
    this.applied ??= this.allocatedPod(pod);
    this.allocation = desiredResources(pod);
    this.inProgress = this.condition('PodResizeInProgress', pod);
    this.recorder.event(pod, 'Normal', 'ResizeStarted', resizeMessage('Pod resize started', pod));
    this.pods.wakeWaiting();
  }

  private postpone(pod: PodObject, reason: 'Deferred' | 'Infeasible', message: string): void {
    const before = this.pending;
    const isSame = before?.reason === reason && before.observedGeneration === pod.metadata?.generation;
    if (isSame && before?.message === message) return;
    this.pending = this.condition('PodResizePending', pod, { reason, message }, before);
    if (isSame) return;
    const text = resizeMessage(`Pod resize ${reason}`, pod, pod.metadata?.generation, message);
    this.recorder.event(pod, 'Warning', `Resize${reason}`, text);
  }

  /** Running containers whose actual resources differ from the allocated ones. */
  private changesOf(pod: PodObject, containers: readonly ContainerStatus[]): readonly Change[] {
    return containersOf(pod).flatMap(({ spec, kind }) => {
      const latest = containers.find(({ name }) => name === spec.name);
      if (kind === 'ephemeral' || latest?.state !== 'running') return [];
      const actual = withPodLimits(this.actual.get(latest.id), this.inherited.get(latest.id));
      const wanted = withPodLimits(spec.resources, pod.spec?.resources);
      const isChanged =
        changedResources(actual, wanted).length > 0 ||
        changedResources(this.actual.get(latest.id) ?? {}, spec.resources ?? {}).length > 0;
      return isChanged ? [{ id: latest.id, container: spec, actual, wanted }] : [];
    });
  }

  private async apply(pod: PodObject, changes: readonly Change[]): Promise<void> {
    const inPlace: Change[] = [];
    for (const change of changes) {
      if (needsRestart(change)) this.restarts.add(change.id);
      else inPlace.push(change);
    }
    // Decreases first, so that the increases find the memory free.
    inPlace.sort((a, b) => Number(lowersMemoryLimit(b)) - Number(lowersMemoryLimit(a)));
    for (const { id, container } of inPlace) {
      await this.runtime.updateResources(id, containerResources(pod, container, this.node.memoryCapacity));
      this.actual.set(id, container.resources ?? {});
      this.inherited.set(id, pod.spec?.resources ?? {});
    }
  }

  /**
   * Throws if a new memory limit is below current usage, because applying it would cause an OOM kill.
   * @param before the settings of the pod's cgroup before the resize; `after` are those after it
   */
  private async checkMemoryUsage(
    pod: PodObject,
    changes: readonly Change[],
    before: ContainerResources,
    after: ContainerResources,
  ): Promise<void> {
    const decreasing = changes.filter((change) => !needsRestart(change) && lowersMemoryLimit(change));
    const podLimit = after.memoryLimitBytes ?? Infinity;
    // Containers that restart release their memory before the pod's limit is lowered.
    const isPodDecreasing = podLimit < (before.memoryLimitBytes ?? Infinity) && !changes.some(needsRestart);
    if (decreasing.length === 0 && !isPodDecreasing) return;
    const stats = (await this.runtime.stats()).filter((own) => own.pod.uid === uidOf(pod));
    const ofContainers = (id?: string): number =>
      stats.reduce((sum, own) => (id === undefined || own.containerId === id ? sum + own.memoryUsageBytes : sum), 0);
    // The pod's cgroup is also charged for what ended containers have left in memory-backed volumes.
    const podUsage = (await this.runtime.podCgroups?.memoryUsage(uidOf(pod))) ?? ofContainers();
    const exceeded = (subject: string, limit: number, usage: number): string[] =>
      usage < limit ? [] : [`attempting to set ${subject} memory limit (${limit}) below current usage (${usage})`];
    const problems = [
      ...(isPodDecreasing ? exceeded('pod', podLimit, podUsage) : []),
      ...decreasing.flatMap(({ id, container, wanted }) =>
        exceeded(`container ${goQuote(container.name)}`, memoryLimit(wanted), ofContainers(id)),
      ),
    ];
    if (problems.length === 0) return;
    const text = problems.length === 1 ? problems[0] : `[${problems.join(', ')}]`;
    throw new Error(`cannot decrease memory limits: ${text}`);
  }

  private fail(pod: PodObject, message: string): void {
    const before = this.inProgress;
    this.retryAt = this.clock.now() + retryMs;
    if (before?.reason === 'Error' && before.message === message) return;
    const generation = before?.observedGeneration ?? pod.metadata?.generation;
    this.inProgress = {
      ...this.condition('PodResizeInProgress', pod, { reason: 'Error', message }, before),
      ...(generation === undefined ? {} : { observedGeneration: generation }),
    };
    const text = resizeMessage('Pod resize error', pod, generation, message);
    this.recorder.event(pod, 'Warning', 'ResizeError', text);
  }

  private complete(pod: PodObject): void {
    const text = resizeMessage('Pod resize completed', pod, this.inProgress?.observedGeneration);
    this.inProgress = undefined;
    this.applied = undefined;
    this.raised = {};
    this.recorder.event(pod, 'Normal', 'ResizeCompleted', text);
  }

  private condition(
    type: string,
    { metadata }: PodObject,
    cause: { readonly reason?: string; readonly message?: string } = {},
    before?: PodCondition,
  ): PodCondition {
    const now = formatTime(this.clock.now());
    return {
      type,
      status: 'True',
      ...cause,
      lastProbeTime: now,
      lastTransitionTime: before?.reason === cause.reason ? (before?.lastTransitionTime ?? now) : now,
      ...(metadata?.generation === undefined ? {} : { observedGeneration: metadata.generation }),
    };
  }
}

function needsRestart({ container, actual, wanted }: Change): boolean {
  const policies = ('resizePolicy' in container ? container.resizePolicy : undefined) ?? [];
  return changedResources(actual, wanted).some((name) =>
    policies.some(({ resourceName, restartPolicy }) => resourceName === name && restartPolicy === 'RestartContainer'),
  );
}

/** In bytes. Infinity if there is none. */
function memoryLimit(resources: Resources): number {
  return Math.ceil(Number(amountOf(resources, 'limits', 'memory') / 1_000_000n) / 1000) || Infinity;
}

function lowersMemoryLimit({ actual, wanted }: Change): boolean {
  return memoryLimit(wanted) < memoryLimit(actual);
}

/** The maximum of each limit. A limit is omitted unless both arguments set it. */
function higherLimits(a: ContainerResources, b: ContainerResources): ContainerResources {
  const cpuQuota = Math.max(a.cpuQuota ?? Infinity, b.cpuQuota ?? Infinity);
  const memoryLimitBytes = Math.max(a.memoryLimitBytes ?? Infinity, b.memoryLimitBytes ?? Infinity);
  return {
    ...(cpuQuota === Infinity ? {} : { cpuPeriod: b.cpuPeriod, cpuQuota }),
    ...(memoryLimitBytes === Infinity ? {} : { memoryLimitBytes }),
  };
}
