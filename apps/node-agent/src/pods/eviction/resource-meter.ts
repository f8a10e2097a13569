import { stat } from 'node:fs/promises';
import os from 'node:os';
import { Inject, Injectable } from '@nestjs/common';
import { Semaphore } from '#machinery';
import { type DirectorySize, measureDirectory } from '#host';
import { type ContainerRuntime, type GroupStats } from '#runtime';
import { type NodeConfig } from '../../config';
import { type ContainerFiles, containerFiles } from '../../metrics/container-files';
import { FileSystems, type FileSystemUsage } from '../../metrics/file-systems';
import { processCounts } from '../../metrics/machine-details';
import { localUsages } from '../../metrics/volume-usage';
import { LocalNode } from '../../node/local-node';
import { type Observation, type Observations } from '../../node/node-pressure';
import { type Signal, signals } from '../../node/thresholds';
import { type PodObject, uidOf } from '../../pod-model/pod-containers';
import { CONFIG, RUNTIME } from '../../tokens';
import { VolumeManager } from '../../volumes/volume-manager';
import { type Consumer } from './ranking';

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

  /** Counts files anew, because the pod that has just filled the disk may have been small a minute ago. */
  async consumers(pods: readonly PodObject[], signal: Signal): Promise<Consumer[]> {
    const { runtime, fileSystems } = this;
    const { resource, condition } = signals[signal];
    const stats = await runtime.podStats();
    const semaphore = new Semaphore(1);
    const directories = { sizeOf: (directory: string) => semaphore.run(() => measureDirectory(directory)) };
    const parts = condition === 'DiskPressure' ? await this.partsOn(signal) : { volumes: false, containers: false };
    const volumes = parts.volumes ? await localUsages(pods, this.volumes, fileSystems, directories) : [];
    const files = await containerFiles(parts.containers ? stats : [], fileSystems, directories);
    const ofFiles = (size?: DirectorySize): number => size?.[resource === 'inodes' ? 'inodesUsed' : 'usedBytes'] ?? 0;
    const ofContainer = (group: GroupStats, { rootfs, logs }: ContainerFiles = {}): number => {
      if (condition === 'DiskPressure') return ofFiles(rootfs) + ofFiles(logs);
      return resource === 'memory' ? group.memoryWorkingSetBytes : group.threads;
    };
    return pods.map((pod) => {
      const running = stats.find((one) => one.pod.uid === uidOf(pod));
      const containers = new Map(running?.containers.map((one) => [one.name, ofContainer(one, files.get(one.id))]));
      const own = volumes.filter(({ podUid, isEphemeral }) => podUid === uidOf(pod) && isEphemeral);
      const used = [...containers.values(), ...own.map(ofFiles)].reduce((sum, amount) => sum + amount, 0);
      return { pod, used: running === undefined ? undefined : used, containers };
    });
  }

  /** The kubelet's signal `allocatableMemory.available`: pods reach the limit of their cgroup before the machine is short of memory. */
  private async memoryLeftForPods(): Promise<number> {
    // The runtime may have to ask its engine for the cgroup driver.
    if (!this.config.reserved?.isEnforced || this.node.runtimeInfo === undefined) return Infinity;
    const memory = await this.runtime.allocatableCgroup?.memory();
    return memory === undefined ? Infinity : Math.max(0, memory.limitBytes - memory.usedBytes);
  }

  /** Which files of pods are on the file system of a signal. */
  private async partsOn(signal: Signal): Promise<{ readonly volumes: boolean; readonly containers: boolean }> {
    const directories = [this.config.directory, this.node.runtimeInfo?.imageDirectory ?? this.config.directory];
    const [node, image] = await Promise.all(
      // An agent in a container does not see the engine's directory.
      directories.map((directory) => stat(directory).catch(() => undefined)),
    );
    const isShared = image === undefined || image.dev === node?.dev;
    const isNodeFs = signal.startsWith('nodefs.');
    return { volumes: isShared || isNodeFs, containers: isShared || !isNodeFs };
  }
}

function bytesOf(usage: FileSystemUsage | undefined): Observation | undefined {
  return usage?.capacityBytes ? { available: usage.availableBytes, capacity: usage.capacityBytes } : undefined;
}

/** Btrfs and others have no fixed number of inodes, and report 0. */
function inodesOf(usage: FileSystemUsage | undefined): Observation | undefined {
  return usage?.inodes ? { available: usage.inodesFree, capacity: usage.inodes } : undefined;
}
