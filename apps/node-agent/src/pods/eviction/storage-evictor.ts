import { type Clock, type Timer } from '#machinery';
import { isPodTerminal } from '#pods';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { containerFiles } from '../../metrics/container-files';
import { type DirectorySizes } from '../../metrics/directory-sizes';
import { type FileSystems } from '../../metrics/file-systems';
import { type KubeletMetrics } from '../../metrics/kubelet-metrics';
import { localUsages } from '../../metrics/volume-usage';
import { type PodObject, podText, uidOf } from '../pod-containers';
import { type Verdict } from '../pod-status';
import { type MountedVolume } from '../../volumes/volume';
import { isCriticalPod } from '../worker/node-shutdown';
import { immediateGraceSeconds } from './pressure-evictor';
import { type ExceededLimit, exceededLimit, limitsContainers, limitsVolumes, type StorageUse } from './storage-limits';

/** As the kubelet. Files are counted once a minute. */
const periodMs = 10_000;

export interface StorageEvictorOptions {
  readonly runtime: Pick<ContainerRuntime, 'podStats'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly pods: () => readonly PodObject[];
  readonly mountedFor: (uid: string) => ReadonlyMap<string, MountedVolume>;
  readonly fileSystems: Pick<FileSystems, 'usageOf'>;
  readonly directories: Pick<DirectorySizes, 'sizeOf'>;
  readonly metrics: Pick<KubeletMetrics, 'podEvicted'>;
  /** Ends a pod. Resolves when its containers and volumes are removed. */
  readonly end: (pod: PodObject, verdict: Verdict, graceSeconds: number) => Promise<void>;
}

/** Ends pods whose files take more space than their limits allow. Measures only pods that have such limits. */
export class StorageEvictor {
  private readonly ending = new Set<string>();
  private timer: Timer | undefined;
  private checking: Promise<void> | undefined;
  private isStopped = false;

  constructor(private readonly options: StorageEvictorOptions) {}

  start(): void {
    this.timer = this.options.clock.setTimer(periodMs, () => {
      this.checking = this.check()
        .catch((error: unknown) => this.options.logger.warn({ err: error }, 'cannot measure the storage of pods'))
        .finally(() => {
          if (!this.isStopped) this.start();
        });
    });
  }

  /** Resolves when a running measurement has ended. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.timer?.cancel();
    await this.checking;
  }

  private async check(): Promise<void> {
    const limited = this.options
      .pods()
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
    const { runtime, mountedFor, fileSystems, directories } = this.options;
    const uids = new Set(pods.filter(limitsContainers).map(uidOf));
    const stats = uids.size === 0 ? [] : (await runtime.podStats()).filter(({ pod }) => uids.has(pod.uid));
    const [volumes, files] = await Promise.all([
      localUsages(pods, mountedFor, fileSystems, directories),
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
    this.options.metrics.podEvicted(signal);
    this.options
      .end(pod, { reason: 'Evicted', message }, immediateGraceSeconds)
      .catch((error: unknown) => this.options.logger.warn({ err: error, pod: podText(pod) }, 'cannot evict a pod'))
      .finally(() => this.ending.delete(uid));
  }
}
