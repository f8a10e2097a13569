import { stat } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { Inject, Injectable } from '@nestjs/common';
import { type DirectorySize, measureDirectory } from '#host';
import { type ContainerRuntime, type PodStats } from '#runtime';
import { type NodeConfig } from '../../config';
import { containerFiles } from '../../metrics/container-files';
import { FileSystems, type FileSystemUsage } from '../../metrics/file-systems';
import { processCounts } from '../../metrics/machine-details';
import { LocalNode } from '../../node/local-node';
import { type Observation, type Observations } from '../../node/node-pressure';
import { resolveAmount, type Signal, signals } from '../../node/thresholds';
import { type PodObject, uidOf } from '../../pod-model/pod-containers';
import { CONFIG, RUNTIME } from '../../tokens';
import { mayWrite } from '../../volumes/volume';
import { VolumeManager } from '../../volumes/volume-manager';
import { type DiskLevel } from './claim-verdicts';
import { deletedOpenFiles } from './deleted-files';
import { type Consumer } from './ranking';

/** The disk of a server or worker is low long before its threshold, so that there is time to stop a fast writer. */
const serverMargin = { percent: 10, quantity: 5 * 2 ** 30 };
/** What containers can write in the directory of their pod. `containers` has the termination logs. */
const writablePodFiles = ['volumes/kubernetes.io~empty-dir', 'containers', 'etc-hosts', 'resolv.conf', 'hostname'];

/**
 * Measures the eviction signals of this machine, and what each pod contributes to one. `nodefs` is the file system with the node's
 * directory, `imagefs` the one with the runtime's images and containers.
 */
@Injectable()
export class ResourceMeter {
  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    private readonly node: LocalNode,
    private readonly fileSystems: FileSystems,
    private readonly volumes?: VolumeManager,
  ) {}

  /** Cheap: counts no files. */
  async observe(): Promise<Observations> {
    const { fileSystems } = this;
    const images = this.node.runtimeInfo?.imageDirectory;
    const node = await fileSystems.usageOf(this.config.directory);
    const image = images === undefined ? undefined : await fileSystems.usageOf(images);
    const disks = {
      'nodefs.available': bytesOf(node),
      'nodefs.inodesFree': inodesOf(node),
      'imagefs.available': bytesOf(image),
      'imagefs.inodesFree': inodesOf(image),
    };
    // Elsewhere the containers run in a virtual machine.
    if (process.platform !== 'linux') return disks;
    const { maxProcesses, processes } = await processCounts();
    return {
      ...disks,
      // The kernel's `MemAvailable`. The kubelet counts active page cache as used, which would evict pods during a large build.
      'memory.available': {
        available: Math.min(os.freemem(), await this.memoryLeftForPods()),
        capacity: os.totalmem(),
      },
      'pid.available': { available: maxProcesses - processes, capacity: maxProcesses },
    };
  }

  /** One level for each hard threshold that applies to the disk with the node's directory. */
  async diskLevels(observations: Observations): Promise<DiskLevel[]> {
    const isShared = await this.isOnNodeDisk(this.imageDirectory);
    return (this.config.eviction?.thresholds ?? []).flatMap(({ signal, amount, gracePeriodMs }) => {
      const applies = signal.startsWith('nodefs.') || (isShared && signal.startsWith('imagefs.'));
      if (!applies || gracePeriodMs > 0 || observations[signal] === undefined) return [];
      const { available, capacity } = observations[signal];
      const threshold = resolveAmount(amount, capacity);
      // At twice the threshold, servers give up the data of deleted claims. A writer must have stopped before that.
      const margin = this.config.reserved
        ? Math.max(3 * threshold, resolveAmount(serverMargin, capacity))
        : 2 * threshold;
      return { unit: unitOf(signal), available, threshold, margin };
    });
  }

  /** Counts files anew, because the pod that has just filled the disk may have been small a minute ago. */
  async consumers(pods: readonly PodObject[], signal: Signal): Promise<Consumer[]> {
    const { resource, condition } = signals[signal];
    const stats = await this.runtime.podStats();
    const consumers: Consumer[] = [];
    for (const pod of pods) {
      const running = stats.find((one) => one.pod.uid === uidOf(pod));
      const field = resource === 'memory' ? 'memoryWorkingSetBytes' : 'threads';
      const containers = new Map(running?.containers.map((one) => [one.name, one[field]]));
      if (condition === 'DiskPressure') consumers.push(await this.diskConsumer(pod, running, signal));
      else consumers.push({ pod, used: running && sum(containers.values()), containers });
    }
    return consumers;
  }

  /** Also true for a directory that is out of sight, as the engine's is for an agent in a container. */
  async isOnNodeDisk(directory: string): Promise<boolean> {
    const [node, other] = await Promise.all(
      [this.config.directory, directory].map((one) => stat(one).catch(() => undefined)),
    );
    return other === undefined || other.dev === node?.dev;
  }

  private get imageDirectory(): string {
    return this.node.runtimeInfo?.imageDirectory ?? this.config.directory;
  }

  /** What the eviction of a pod would free on the file system of a signal. */
  private async diskConsumer(pod: PodObject, stats: PodStats | undefined, signal: Signal): Promise<Consumer> {
    const { volumes, config, imageDirectory } = this;
    const [unit, isNodeFs] = [unitOf(signal), signal.startsWith('nodefs.')];
    const isShared = await this.isOnNodeDisk(imageDirectory);
    const counted = stats && (isShared || !isNodeFs) ? [stats] : [];
    const files = await containerFiles(counted, this.fileSystems, { sizeOf: measureDirectory });
    const containers = new Map<string, number>();
    for (const { id, name, cgroup } of stats?.containers ?? []) {
      const { rootfs, logs } = files.get(id) ?? {};
      const deleted = await deletedOpenFiles(cgroup, isNodeFs ? config.directory : imageDirectory);
      containers.set(name, sum([rootfs, logs, deleted].map((size) => size?.[unit] ?? 0)));
    }
    const places = counted.flatMap(({ endedLayers = [] }) => endedLayers);
    if (volumes && (isShared || isNodeFs))
      places.push(...writablePodFiles.map((name) => path.join(volumes.podDirectory(uidOf(pod)), name)));
    let used = sum(containers.values());
    for (const place of places) used += (await measureDirectory(place))?.[unit] ?? 0;
    const mounted = volumes?.mountedFor(uidOf(pod));
    const hasUncountedFiles =
      pod.spec?.volumes?.some((one) => (one.hostPath ?? mounted?.get(one.name)?.isStatic) && mayWrite(pod, one)) ||
      [...files.values()].some(({ rootfs }) => rootfs === undefined) ||
      (!stats?.endedLayers && pod.status?.containerStatuses?.some(({ lastState }) => lastState?.terminated));
    return { pod, used, containers, hasUncountedFiles };
  }

  /** The kubelet's signal `allocatableMemory.available`: pods reach the limit of their cgroup before the machine is short of memory. */
  private async memoryLeftForPods(): Promise<number> {
    // The runtime may have to ask its engine for the cgroup driver.
    if (!this.config.reserved?.isEnforced || this.node.runtimeInfo === undefined) return Infinity;
    const memory = await this.runtime.allocatableCgroup?.memory();
    return memory === undefined ? Infinity : Math.max(0, memory.limitBytes - memory.usedBytes);
  }
}

function unitOf(signal: Signal): keyof DirectorySize {
  return signals[signal].resource === 'inodes' ? 'inodesUsed' : 'usedBytes';
}

function sum(amounts: Iterable<number>): number {
  return [...amounts].reduce((total, amount) => total + amount, 0);
}

function bytesOf(usage: FileSystemUsage | undefined): Observation | undefined {
  return usage?.capacityBytes ? { available: usage.availableBytes, capacity: usage.capacityBytes } : undefined;
}

/** Btrfs and others have no fixed number of inodes, and report 0. */
function inodesOf(usage: FileSystemUsage | undefined): Observation | undefined {
  return usage?.inodes ? { available: usage.inodesFree, capacity: usage.inodes } : undefined;
}
