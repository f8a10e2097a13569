import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { type Clock, PeriodicTask } from '#machinery';
import { isPodTerminal } from '#pods';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { containerFiles } from '../../metrics/container-files';
import { DirectorySizes } from '../../metrics/directory-sizes';
import { FileSystems } from '../../metrics/file-systems';
import { localUsages } from '../../metrics/volume-usage';
import { NodePods } from '../../node/node-pods';
import { isCriticalPod, type PodObject, podText, uidOf } from '../../pod-model/pod-containers';
import { CLOCK, LOGGER, RUNTIME } from '../../tokens';
import { VolumeManager } from '../../volumes/volume-manager';
import { immediateGraceSeconds, PodEvictor } from './pod-evictor';
import { type ExceededLimit, exceededLimit, limitsContainers, limitsVolumes, type StorageUse } from './storage-limits';

/** As the kubelet. Files are counted once a minute. */
const periodMs = 10_000;

/** Ends pods whose files take more space than their limits allow. Measures only pods that have such limits. */
@Injectable()
export class StorageEvictor implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly ending = new Set<string>();
  private readonly task: PeriodicTask;
  private isStopped = false;

  constructor(
    @Inject(RUNTIME) private readonly runtime: Pick<ContainerRuntime, 'podStats'>,
    @Inject(CLOCK) clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly pods: NodePods,
    private readonly evictor: PodEvictor,
    private readonly fileSystems: FileSystems,
    private readonly directories: DirectorySizes,
    private readonly volumes?: VolumeManager,
  ) {
    this.task = new PeriodicTask(clock, periodMs, () =>
      this.check().catch((error: unknown) => logger.warn({ err: error }, 'cannot measure the storage of pods')),
    );
  }

  onApplicationBootstrap(): void {
    if (this.volumes !== undefined) this.task.start();
  }

  onModuleDestroy(): Promise<void> {
    this.isStopped = true;
    return this.task.stop();
  }

  private async check(): Promise<void> {
    const limited = this.pods
      .current()
      .filter((pod) => limitsVolumes(pod) || limitsContainers(pod))
      .filter((pod) => !isPodTerminal(pod) && !this.ending.has(uidOf(pod)) && !isCriticalPod(pod));
    if (limited.length === 0) return;
    const uses = await this.measure(limited);
    for (const pod of limited) {
      const use = uses(uidOf(pod));
      const limit = exceededLimit(pod, use);
      if (limit !== undefined && !this.isStopped) this.evict(pod, limit);
    }
  }

  private async measure(pods: readonly PodObject[]): Promise<(uid: string) => StorageUse> {
    const { runtime, fileSystems, directories } = this;
    const uids = new Set(pods.filter(limitsContainers).map(uidOf));
    const stats = uids.size === 0 ? [] : (await runtime.podStats()).filter(({ pod }) => uids.has(pod.uid));
    const [volumes, files] = await Promise.all([
      localUsages(pods, this.volumes, fileSystems, directories),
      containerFiles(stats, fileSystems, directories),
    ]);
    const bytesOf = (id: string): number => {
      const { rootfs, logs } = files.get(id) ?? {};
      return (rootfs?.usedBytes ?? 0) + (logs?.usedBytes ?? 0);
    };
    return (uid) => ({
      volumes: new Map(volumes.filter(({ podUid }) => podUid === uid).map((usage) => [usage.volume, usage])),
      containers: new Map(
        stats
          .filter(({ pod }) => pod.uid === uid)
          .flatMap((pod) => pod.containers.map(({ name, id }) => [name, bytesOf(id)])),
      ),
    });
  }

  private evict(pod: PodObject, { signal, message }: ExceededLimit): void {
    const uid = uidOf(pod);
    this.ending.add(uid);
    this.evictor
      .evict(pod, signal, { reason: 'Evicted', message }, immediateGraceSeconds)
      .catch((error: unknown) => this.logger.warn({ err: error, pod: podText(pod) }, 'cannot evict a pod'))
      .finally(() => this.ending.delete(uid));
  }
}
