import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { resources } from '#api';
import { type InformerFactory } from '#controller';
import { type Clock, type Timer, PeriodicTask } from '#machinery';
import { isPodTerminal } from '#pods';
import { type ContainerRuntime, type ContainerStatus, type RuntimeEvent, type SandboxStatus } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../../config';
import { InheritedFiles } from '../../containers/inherited-files';
import { KubeletMetrics } from '../../instrumentation/kubelet-metrics';
import { mountsPodLogs, PodLogs } from '../../logs/pod-logs';
import { NodePods } from '../../node/node-pods';
import { volumeRefreshMs } from '../../node/object-reader';
import { PodAddressPool } from '../../node/pod-addresses';
import { type PodObject, uidOf } from '../../pod-model/pod-containers';
import { type Verdict } from '../../pod-model/pod-status';
import { CLOCK, CONFIG, INFORMERS, LOGGER, RUNTIME } from '../../tokens';
import { VolumeManager } from '../../volumes/volume-manager';
import { endPods, type ShutdownPeriods } from './node-shutdown';
import { PodActions } from './pod-actions';
import { fingerprintOf } from './pod-observer';
import { PodResumer } from './pod-resumer';
import { type PodWorker } from './pod-worker';
import { PodWorkerFactory } from './pod-worker-factory';
import { StatusWriter } from './status-writer';

/** What `nestor stop` and `nestor start` need of a node. Unknown UIDs are ignored. */
export interface PodControl {
  /** The node's pods, also deleted ones that still have containers. Undefined until the container runtime has responded. */
  list(): readonly PodObject[] | undefined;
  wake(uid: string): void;
  /** See `PodWorker.suspend`. */
  suspend(uid: string): Promise<void>;
  /** Ends a pod for good, within its grace period. */
  end(uid: string): Promise<void>;
}

const stopVerdict: Verdict = { reason: 'Terminated', message: 'Pod was terminated because the cluster was stopped.' };
const relistMs = 30_000;
const startRetryMs = 1000;

/**
 * Runs one worker for each pod of this node, and wakes it on changes in the API or the runtime. Adopts pods that an
 * earlier agent started.
 */
@Injectable()
export class PodManager implements PodControl, OnApplicationBootstrap, OnModuleDestroy {
  private readonly workers: Map<string, PodWorker>;
  private readonly relists: PeriodicTask;
  private readonly refreshes: PeriodicTask;
  private readonly subscriptions: (() => void)[] = [];
  private startTimer: Timer | undefined;
  private hasAdoptedPods = false;
  private isStopped = false;
  /** By the monotonic clock. */
  private relistedAt: number | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(INFORMERS) private readonly informers: InformerFactory,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly metrics: KubeletMetrics,
    private readonly pods: NodePods<PodWorker>,
    private readonly addresses: PodAddressPool,
    private readonly statuses: StatusWriter,
    private readonly factory: PodWorkerFactory,
    private readonly resumer: PodResumer,
    private readonly actions: PodActions,
    private readonly logs: PodLogs,
    private readonly inherited: InheritedFiles,
    private readonly volumes?: VolumeManager,
  ) {
    this.workers = pods.byUid;
    this.relists = new PeriodicTask(clock, relistMs, () => this.relist());
    this.refreshes = new PeriodicTask(clock, volumeRefreshMs, () => this.refreshVolumes());
  }

  /** Starts when the runtime has listed its sandboxes, so that their addresses are not allocated again. Retries until then. */
  onApplicationBootstrap(): void {
    void this.begin().catch((error: unknown) => {
      if (this.isStopped) return;
      this.logger.warn({ err: error }, 'the container runtime is unavailable: pods wait');
      this.startTimer = this.clock.setTimer(startRetryMs, () => this.onApplicationBootstrap());
    });
  }

  /** Ends all pods before the machine shuts down. No other pod may be admitted meanwhile. */
  endPods(periods: ShutdownPeriods): Promise<void> {
    return endPods(this.pods.all(), periods, this.clock);
  }

  list(): readonly PodObject[] | undefined {
    return this.hasAdoptedPods ? this.pods.current() : undefined;
  }

  wake(uid: string): void {
    this.workers.get(uid)?.wake();
  }

  async suspend(uid: string): Promise<void> {
    await this.workers.get(uid)?.suspend();
  }

  async end(uid: string): Promise<void> {
    await this.workers.get(uid)?.end(stopVerdict, Infinity);
  }

  /** Waits for the passes of pods, but not for a relist or an update of volumes, which may hang with the runtime or a mount. */
  async onModuleDestroy(): Promise<void> {
    this.isStopped = true;
    this.statuses.endRetries();
    for (const unsubscribe of this.subscriptions.splice(0)) unsubscribe();
    this.startTimer?.cancel();
    void this.relists.stop();
    void this.refreshes.stop();
    await Promise.all(this.pods.all().map((worker) => worker.stop()));
  }

  private async begin(): Promise<void> {
    const informer = this.informers.informer(resources.pods, {
      fieldSelector: `spec.nodeName=${this.config.nodeName}`,
    });
    if (this.runtime.resumePod !== undefined) {
      await informer.waitFor(0);
      for (const pod of informer.lister.list()) await this.resumer.resume(pod);
    }
    const sandboxes = await this.runtime.listSandboxes();
    if (this.isStopped) return;
    this.subscriptions.push(this.runtime.watch((event) => this.onRuntimeEvent(event)));
    await informer.waitFor(0);
    if (this.isStopped) return;
    // After a reboot there are no sandboxes, but Services and policies still know pods by the addresses in the API.
    for (const pod of informer.lister.list())
      if (!isPodTerminal(pod)) this.addresses.claim(uidOf(pod), pod.status?.podIP ?? '');
    for (const sandbox of sandboxes) this.addresses.claimSandbox(sandbox);
    this.subscriptions.push(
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
    this.hasAdoptedPods = true;
    this.relists.start();
    if (this.volumes !== undefined) this.refreshes.start();
  }

  private onPod(pod: PodObject): void {
    const worker = this.workers.get(uidOf(pod));
    if (worker !== undefined) worker.update(pod);
    else this.add(pod).wake();
  }

  private onRemoved(pod: PodObject): void {
    const worker = this.workers.get(uidOf(pod));
    if (worker === undefined) return;
    worker.remove(pod);
    this.pods.wakeWaiting();
  }

  private add(pod: PodObject): PodWorker {
    const uid = uidOf(pod);
    const worker = this.factory.create(pod, () => {
      this.workers.delete(uid);
      if (mountsPodLogs(pod)) this.provideLogs();
      this.pods.wakeWaiting();
    });
    this.workers.set(uid, worker);
    if (mountsPodLogs(pod)) this.provideLogs();
    return worker;
  }

  /** Log files are only there while a pod of the node mounts them. */
  private provideLogs(): void {
    this.logs.setNeeded(this.config.usesHostFilesystem && this.pods.current().some(mountsPodLogs));
  }

  private onRuntimeEvent({ podUid, type }: RuntimeEvent): void {
    // Other events are consequences of calls of this agent.
    if (type !== 'created' && type !== 'started') this.workers.get(podUid)?.wake();
  }

  /**
   * Compares all pods with the runtime, since events may be lost, and removes containers of pods that no longer exist.
   */
  private async relist(): Promise<void> {
    const startedAt = this.clock.monotonic();
    try {
      const [containers, sandboxes] = await Promise.all([this.runtime.listContainers(), this.runtime.listSandboxes()]);
      const interval = this.relistedAt === undefined ? undefined : (startedAt - this.relistedAt) / 1000;
      this.metrics.relist((this.clock.monotonic() - startedAt) / 1000, interval);
      this.relistedAt = startedAt;
      const byPod = Map.groupBy([...containers, ...sandboxes], ({ pod }) => pod.uid);
      for (const [uid, worker] of this.workers)
        if (fingerprintOf(byPod.get(uid) ?? []) !== worker.fingerprint) worker.wake();
      await this.removeOrphans(sandboxes, containers);
      await this.inherited.sweep();
    } catch (error) {
      this.logger.warn({ err: error }, 'cannot list containers');
    }
  }

  private async removeOrphans(
    sandboxes: readonly SandboxStatus[],
    containers: readonly ContainerStatus[],
  ): Promise<void> {
    for (const { pod } of [...sandboxes, ...containers]) {
      if (this.workers.has(pod.uid) || this.isStopped) continue;
      const own = containers.filter((container) => container.pod.uid === pod.uid);
      const orphan = orphanPod(pod, own);
      this.logger.info({ pod: pod.uid, name: pod.name }, 'removing containers of a pod that does not exist in the API');
      this.add(orphan);
      this.onRemoved(orphan);
    }
    for (const uid of (await this.volumes?.podsOnDisk()) ?? []) {
      if (this.workers.has(uid) || this.isStopped) continue;
      try {
        await this.runtime.podCgroups?.remove(uid);
        await this.volumes?.tearDown(uid);
      } catch (error) {
        // Retried at the next relist. A missing CSI driver must not keep the files of other pods.
        this.logger.warn({ err: error, pod: uid }, 'cannot remove the volumes of a former pod');
      }
    }
  }

  private async refreshVolumes(): Promise<void> {
    for (const worker of this.workers.values()) {
      if (this.isStopped) return;
      try {
        await this.actions.refreshVolumes(worker);
      } catch (error) {
        this.logger.warn({ err: error, pod: uidOf(worker.current) }, 'cannot update volumes');
      }
    }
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
