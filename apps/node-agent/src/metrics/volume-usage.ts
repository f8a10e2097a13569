import { type PodObject, uidOf } from '../pod-model/pod-containers';
import { isPodDirectory, type MountedVolume, type VolumeSpec } from '../volumes/volume';
import { type VolumeManager } from '../volumes/volume-manager';
import { type DirectorySizes } from './directory-sizes';
import { type FileSystems, type FileSystemUsage } from './file-systems';

export interface VolumeUsage extends FileSystemUsage {
  readonly podUid: string;
  /** Its name in the pod. */
  readonly volume: string;
  /** Whether it counts as ephemeral storage of the pod. */
  readonly isEphemeral: boolean;
}

/** The usage of a volume that belongs to a PersistentVolumeClaim. */
export interface ClaimUsage extends VolumeUsage {
  readonly namespace: string;
  readonly claim: string;
}

/** Undefined on simulated nodes. */
type Volumes = Pick<VolumeManager, 'mountedFor'> | undefined;

export async function claimUsages(
  pods: readonly PodObject[],
  volumes: Volumes,
  fileSystems: Pick<FileSystems, 'usageOf'>,
): Promise<readonly ClaimUsage[]> {
  return ofVolumes(pods, volumes, async (pod, volume, hostPath) => {
    const { namespace = '', name = '' } = pod.metadata ?? {};
    const claim =
      volume.persistentVolumeClaim?.claimName ?? (volume.ephemeral == null ? undefined : `${name}-${volume.name}`);
    if (claim === undefined) return [];
    const { measure } = volumes?.mountedFor(uidOf(pod)).get(volume.name) ?? {};
    const usage = await (measure === undefined ? fileSystems.usageOf(hostPath) : askDriver(measure));
    if (usage === undefined) return [];
    return [{ podUid: uidOf(pod), volume: volume.name, namespace, claim, isEphemeral: false, ...usage }];
  });
}

async function askDriver(measure: NonNullable<MountedVolume['measure']>): Promise<FileSystemUsage | undefined> {
  const { bytes, inodes } = (await measure()) ?? {};
  if (bytes === undefined || inodes === undefined) return undefined;
  return {
    capacityBytes: bytes.total,
    availableBytes: bytes.available,
    usedBytes: bytes.used,
    inodes: inodes.total,
    inodesFree: inodes.available,
    inodesUsed: inodes.used,
  };
}

/** Volumes that are directories on the node's disk, or in memory. Their files are counted. */
export async function localUsages(
  pods: readonly PodObject[],
  volumes: Volumes,
  fileSystems: Pick<FileSystems, 'usageOf'>,
  directories: Pick<DirectorySizes, 'sizeOf'>,
): Promise<readonly VolumeUsage[]> {
  return ofVolumes(pods, volumes, async (pod, volume, hostPath) => {
    if (!isPodDirectory(volume)) return [];
    const [fileSystem, size] = await Promise.all([fileSystems.usageOf(hostPath), directories.sizeOf(hostPath)]);
    if (fileSystem === undefined || size === undefined) return [];
    const isEphemeral = volume.emptyDir != null && volume.emptyDir.medium !== 'Memory';
    return [{ podUid: uidOf(pod), volume: volume.name, isEphemeral, ...fileSystem, ...size }];
  });
}

async function ofVolumes<Usage>(
  pods: readonly PodObject[],
  volumes: Volumes,
  measure: (pod: PodObject, volume: VolumeSpec, hostPath: string) => Promise<readonly Usage[]>,
): Promise<readonly Usage[]> {
  const all = pods.flatMap((pod) => {
    const mounted = volumes?.mountedFor(uidOf(pod));
    return (pod.spec?.volumes ?? []).map(async (volume) => {
      const { hostPath, isDevice } = mounted?.get(volume.name) ?? {};
      return hostPath === undefined || isDevice === true ? [] : measure(pod, volume, hostPath);
    });
  });
  return (await Promise.all(all)).flat();
}
