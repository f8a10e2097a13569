import { stat } from 'node:fs/promises';
import os from 'node:os';
import { Semaphore } from '#machinery';
import { type DirectorySize, measureDirectory } from '#process/host';
import { type ContainerRuntime, type GroupStats } from '#runtime';
import { type ContainerFiles, containerFiles } from '../../metrics/container-files';
import { type FileSystems, type FileSystemUsage } from '../../metrics/file-systems';
import { processCounts } from '../../metrics/machine-details';
import { localUsages } from '../../metrics/volume-usage';
import { type PodObject, uidOf } from '../pod-containers';
import { type MountedVolume } from '../../volumes/volume';
import { type Observation, type Observations } from '../../node/node-pressure';
import { type Consumer } from './ranking';
import { type Signal, signals } from '../../node/thresholds';

interface ResourceMeterOptions {
  readonly runtime: Pick<ContainerRuntime, 'podStats'>;
  readonly fileSystems: Pick<FileSystems, 'usageOf'>;
  /** On the file system with the pods' volumes: `nodefs`. */
  readonly nodeDirectory: string;
  /** On the file system with images and containers: `imagefs`. Undefined if unknown. */
  readonly imageDirectory: () => string | undefined;
  readonly mountedFor: (uid: string) => ReadonlyMap<string, MountedVolume>;
}

/** Measures the eviction signals of this machine, and what each pod contributes to one. */
export class ResourceMeter {
  constructor(private readonly options: ResourceMeterOptions) {}

  /** Cheap: counts no files. */
  async observe(): Promise<Observations> {
    const { fileSystems, nodeDirectory, imageDirectory } = this.options;
    const images = imageDirectory();
    const node = await fileSystems.usageOf(nodeDirectory);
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
      'memory.available': { available: os.freemem(), capacity: os.totalmem() },
      'pid.available': { available: maxProcesses - processes, capacity: maxProcesses },
    };
  }

  /** Counts files anew, because the pod that has just filled the disk may have been small a minute ago. */
  async consumers(pods: readonly PodObject[], signal: Signal): Promise<Consumer[]> {
    const { runtime, fileSystems, mountedFor } = this.options;
    const { resource, condition } = signals[signal];
    const stats = await runtime.podStats();
    const semaphore = new Semaphore(1);
    const directories = { sizeOf: (directory: string) => semaphore.run(() => measureDirectory(directory)) };
    const parts = condition === 'DiskPressure' ? await this.partsOn(signal) : { volumes: false, containers: false };
    const volumes = parts.volumes ? await localUsages(pods, mountedFor, fileSystems, directories) : [];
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

  /** Which files of pods are on the file system of a signal. */
  private async partsOn(signal: Signal): Promise<{ readonly volumes: boolean; readonly containers: boolean }> {
    const { nodeDirectory, imageDirectory } = this.options;
    const [node, image] = await Promise.all(
      // An agent in a container does not see the engine's directory.
      [nodeDirectory, imageDirectory() ?? nodeDirectory].map((directory) => stat(directory).catch(() => undefined)),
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
