import { resources } from '#api';
import { type InformerFactory } from '#controller';
import { type Timer } from '#machinery';
import { type ContainerStatus, type RuntimeEvent, type SandboxStatus } from '#runtime';
import { hostPortsConflict, hostPortsOf } from '#pods';
import { mountsPodLogs, type PodLogs } from '../../logs/pod-logs';
import { type PodObject, uidOf } from '../pod-containers';
import { endPods, type ShutdownPeriods } from './node-shutdown';
import { fingerprintOf, PodWorker } from './pod-worker';
import { resumePod } from './resume-pod';
import { type WorkerContext } from './worker-context';

const relistMs = 30_000;
const startRetryMs = 1000;

interface PodManagerOptions {
  readonly nodeName: string;
  readonly informers: InformerFactory;
  /** Used only after `start`, since the context's `admit` refers to this manager. */
  readonly context: WorkerContext;
  readonly volumeRefreshMs: number;
  /** Absent if containers do not use the file system of this host. */
  readonly logs?: PodLogs;
}

/**
 * Runs one worker for each pod of this node, and wakes it on changes in the API or the runtime. Adopts pods that an
 * earlier agent started.
 */
export class PodManager {
  private readonly workers = new Map<string, PodWorker>();
  private readonly timers = new Map<string, Timer>();
  private readonly endings: (() => void)[] = [];
  private isStopped = false;
  /** By the monotonic clock. */
  private relistedAt: number | undefined;

  constructor(private readonly options: PodManagerOptions) {}

  /**
   * Pods whose requests and host ports count when another pod is admitted, with the resources that are allocated to
   * them.
   */
  admittedPods(): readonly PodObject[] {
    return [...this.workers.values()].filter(({ isAdmitted }) => isAdmitted).map(({ allocated }) => allocated);
  }

  /**
   * Whether the host ports of a pod are free. A pod that was deleted from the API keeps its ports until it has stopped.
   */
  areHostPortsFree(pod: PodObject): boolean {
    const ports = hostPortsOf(pod);
    if (ports.length === 0) return true;
    return ![...this.workers.values()].some(
      ({ isDeleted, current }) =>
        isDeleted && uidOf(current) !== uidOf(pod) && hostPortsConflict(ports, hostPortsOf(current)),
    );
  }

  worker(uid: string): PodWorker | undefined {
    return this.workers.get(uid);
  }

  /** The pod with this name. If a deleted pod of that name is still stopping, the one that exists in the API. */
  find(namespace: string, name: string): PodWorker | undefined {
    const workers = [...this.workers.values()].filter(
      ({ current: { metadata } }) => metadata?.namespace === namespace && metadata.name === name,
    );
    return workers.find(({ isDeleted }) => !isDeleted) ?? workers[0];
  }

  pods(): readonly PodObject[] {
    return [...this.workers.values()].map(({ current }) => current);
  }

  /**
   * Starts when the runtime has listed its sandboxes, so that their addresses are not allocated again. Retries until
   * then.
   */
  start(): void {
    void this.begin().catch((error: unknown) => {
      if (this.isStopped) return;
      this.options.context.logger.warn({ err: error }, 'the container runtime is unavailable: pods wait');
      this.after('start', startRetryMs, () => this.start());
    });
  }

  wakeAll(): void {
    for (const worker of this.workers.values()) worker.wake();
  }

  /** Wakes pods that wait for resources or host ports of others, or for volumes. */
  wakeWaiting(): void {
    for (const worker of this.workers.values()) if (worker.isWaitingForOthers) worker.wake();
  }

  /** Removes the containers of pods that have ended, with their logs. */
  async discardEndedContainers(): Promise<void> {
    await Promise.all([...this.workers.values()].map((worker) => worker.discardContainers()));
  }

  /** Ends all pods before the machine shuts down. No other pod may be admitted meanwhile. */
  endPods(periods: ShutdownPeriods): Promise<void> {
    return endPods([...this.workers.values()], periods, this.options.context.clock);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    for (const end of this.endings.splice(0)) end();
    for (const timer of this.timers.values()) timer.cancel();
    await this.options.logs?.stop();
    await Promise.all([...this.workers.values()].map((worker) => worker.stop()));
  }

  private async begin(): Promise<void> {
    const { informers, nodeName, context, volumeRefreshMs } = this.options;
    const informer = informers.informer(resources.pods, { fieldSelector: `spec.nodeName=${nodeName}` });
    if (context.runtime.resumePod !== undefined) {
      await informer.waitFor(0);
      for (const pod of informer.lister.list()) await resumePod(context, pod);
    }
    const sandboxes = await context.runtime.listSandboxes();
    if (this.isStopped) return;
    for (const { pod, ip } of sandboxes) if (ip !== undefined) context.addresses.claim(pod.uid, ip);
    this.endings.push(context.runtime.watch((event) => this.onRuntimeEvent(event)));
    await informer.waitFor(0);
    if (this.isStopped) return;
    this.endings.push(
      informer.addHandler({
        onAdd: (pod) => this.onPod(pod),
        onUpdate: (pod, old) => {
          if (uidOf(old) !== uidOf(pod)) this.onRemoved(old);
          this.onPod(pod);
        },
        onDelete: (pod) => this.onRemoved(pod),
      }),
    );
    await this.relist();
    if (context.filesystem !== undefined) this.refreshLater(volumeRefreshMs);
  }

  private onPod(pod: PodObject): void {
    const worker = this.workers.get(uidOf(pod));
    if (worker !== undefined) worker.update(pod);
    else this.add(pod).wake();
  }

  private onRemoved(pod: PodObject): void {
    this.workers.get(uidOf(pod))?.remove(pod);
  }

  private add(pod: PodObject): PodWorker {
    const uid = uidOf(pod);
    const worker = new PodWorker(pod, this.options.context, () => {
      this.workers.delete(uid);
      if (mountsPodLogs(pod)) this.provideLogs();
      this.wakeWaiting();
    });
    this.workers.set(uid, worker);
    if (mountsPodLogs(pod)) this.provideLogs();
    return worker;
  }

  /** Log files are only there while a pod of the node mounts them. */
  private provideLogs(): void {
    this.options.logs?.setNeeded(this.pods().some(mountsPodLogs));
  }

  private onRuntimeEvent({ podUid, type }: RuntimeEvent): void {
    // Other events are consequences of calls of this agent.
    if (type === 'exited' || type === 'oom' || type === 'removed') this.workers.get(podUid)?.wake();
  }

  /**
   * Compares all pods with the runtime, since events may be lost, and removes containers of pods that no longer exist.
   */
  private async relist(): Promise<void> {
    const { context } = this.options;
    const startedAt = context.clock.monotonic();
    try {
      const [containers, sandboxes] = await Promise.all([
        context.runtime.listContainers(),
        context.runtime.listSandboxes(),
      ]);
      const interval = this.relistedAt === undefined ? undefined : (startedAt - this.relistedAt) / 1000;
      context.metrics.relist((context.clock.monotonic() - startedAt) / 1000, interval);
      this.relistedAt = startedAt;
      const byPod = new Map<string, ContainerStatus[]>();
      for (const container of containers) {
        const list = byPod.get(container.pod.uid);
        if (list === undefined) byPod.set(container.pod.uid, [container]);
        else list.push(container);
      }
      for (const [uid, worker] of this.workers) worker.compare(fingerprintOf(byPod.get(uid) ?? []));
      await this.removeOrphans(sandboxes, containers);
    } catch (error) {
      context.logger.warn({ err: error }, 'cannot list containers');
    }
    if (!this.isStopped) this.after('relist', relistMs, () => void this.relist());
  }

  private async removeOrphans(
    sandboxes: readonly SandboxStatus[],
    containers: readonly ContainerStatus[],
  ): Promise<void> {
    const { filesystem } = this.options.context;
    for (const { pod } of [...sandboxes, ...containers]) {
      if (this.workers.has(pod.uid) || this.isStopped) continue;
      const own = containers.filter((container) => container.pod.uid === pod.uid);
      const orphan = orphanPod(pod, own);
      this.options.context.logger.info(
        { pod: pod.uid, name: pod.name },
        'removing containers of a pod that does not exist in the API',
      );
      this.add(orphan).remove(orphan);
    }
    for (const uid of (await filesystem?.volumes.podsOnDisk()) ?? []) {
      if (this.workers.has(uid) || this.isStopped) continue;
      try {
        await filesystem?.volumes.tearDown(uid);
      } catch (error) {
        // Retried at the next relist. A missing CSI driver must not keep the files of other pods.
        this.options.context.logger.warn({ err: error, pod: uid }, 'cannot remove the volumes of a former pod');
      }
    }
  }

  private refreshLater(ms: number): void {
    this.after('refresh', ms, () => {
      void this.refresh().finally(() => {
        if (!this.isStopped) this.refreshLater(ms);
      });
    });
  }

  private async refresh(): Promise<void> {
    for (const worker of this.workers.values()) {
      if (this.isStopped) return;
      try {
        await worker.refreshVolumes();
      } catch (error) {
        this.options.context.logger.warn({ err: error, pod: uidOf(worker.current) }, 'cannot update volumes');
      }
    }
  }

  private after(name: string, ms: number, callback: () => void): void {
    this.timers.get(name)?.cancel();
    this.timers.set(name, this.options.context.clock.setTimer(ms, callback));
  }
}

/** A pod with what the runtime's labels say about it: enough to stop it. */
function orphanPod({ namespace, name, uid }: SandboxStatus['pod'], containers: readonly ContainerStatus[]): PodObject {
  const grace = containers[0]?.annotations['io.kubernetes.pod.terminationGracePeriod'];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name, uid },
    spec: {
      containers: containers.map((container) => ({ name: container.name, image: container.image })),
      ...(grace === undefined ? {} : { terminationGracePeriodSeconds: Number(grace) }),
    },
  };
}
