import { type Volume } from '#api';
import { type ObjectClient } from '#client';
import { type EventRecorder } from '#controller';
import { type Clock, type DeepReadonly, errorMessage } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type KubeletMetrics } from '../instrumentation/kubelet-metrics';
import { type ObjectReader } from '../node/object-reader';
import { type Allocatable, type PodAddresses } from '../pod-model/downward';
import { containersOf, type PodObject } from '../pod-model/pod-containers';
import { type KubeletPaths } from './kubelet-paths';
import { type MemoryBacking } from './memory-backing';
import { type mount } from './mounts';

export type VolumeSpec = DeepReadonly<Volume>;

/** Whether the agent creates the volume's directory for this pod alone. */
export function isPodDirectory({ emptyDir, configMap, secret, downwardAPI, projected }: VolumeSpec): boolean {
  return [emptyDir, configMap, secret, downwardAPI, projected].some((source) => source != null);
}

/**
 * The pod without the volumes that no container uses, whose source may be missing. Claims stay, because the first mount creates the
 * directory of a local volume.
 */
export function withoutUnusedVolumes(pod: PodObject): PodObject {
  if (pod.spec?.volumes === undefined) return pod;
  const used = containersOf(pod).flatMap(({ spec: { volumeMounts = [], env = [] } }) => [
    ...volumeMounts.map(({ name }) => name),
    ...env.map(({ valueFrom }) => valueFrom?.fileKeyRef?.volumeName),
  ]);
  const volumes = pod.spec.volumes.filter(
    ({ name, persistentVolumeClaim, ephemeral }) =>
      used.includes(name) || (persistentVolumeClaim ?? ephemeral) !== undefined,
  );
  return { ...pod, spec: { ...pod.spec, volumes } };
}

export function mayWrite(pod: PodObject, { name, persistentVolumeClaim }: VolumeSpec): boolean {
  const mounts = containersOf(pod).flatMap(({ spec }) => spec.volumeMounts ?? []);
  return !persistentVolumeClaim?.readOnly && mounts.some((one) => one.name === name && !one.readOnly);
}

/** A volume that can be mounted into containers. */
export interface MountedVolume {
  readonly hostPath: string;
  /** Where this process sees `hostPath`, if not there. */
  readonly visiblePath?: string;
  /** True if the volume is always read-only, whatever its volumeMounts say. */
  readonly isReadOnly: boolean;
  /** Directories of the host to mount over subdirectories of the volume, by the name of the subdirectory. */
  readonly nested?: ReadonlyMap<string, string>;
  /** True for a block device, which containers get through `volumeDevices`. */
  readonly isDevice?: boolean;
  /**
   * When the volume has to be set up again, wall-clock milliseconds: a token expires, or a CSI driver may have to do
   * something. Volumes of live plugins are also set up earlier.
   */
  readonly refreshAt?: number;
  /** True for a `local` PersistentVolume. */
  readonly isLocal?: boolean;
  /** True for a PersistentVolume in a directory of the host that an administrator has chosen. Nobody counts its files. */
  readonly isStatic?: boolean;
  /** Rejects if the volume's data has gone. A runtime would create a missing directory anew, empty. */
  readonly verify?: () => Promise<unknown>;
  /** Asks the CSI driver, which may know a quota that the file system does not show. Undefined if it does not respond in time. */
  readonly measure?: () => Promise<
    Record<'bytes' | 'inodes', Record<'total' | 'available' | 'used', number>> | undefined
  >;
}

export interface VolumeContext {
  readonly pod: PodObject;
  readonly volume: VolumeSpec;
  /** `<dataDir>/nodes/<node>/pods/<uid>`. The directory exists. */
  readonly podDirectory: string;
  readonly addresses: PodAddresses;
  /** Result of the last `setUp`; undefined the first time. */
  readonly previous?: MountedVolume;
}

/** A volume as its driver knows it, whether from a PersistentVolume or directly from a pod. */
export interface CsiVolume {
  readonly driver: string;
  readonly volumeHandle: string;
  /** Name of the PersistentVolume, or of the volume in the pod. */
  readonly name: string;
  readonly isInline: boolean;
  readonly isBlock: boolean;
  readonly isReadOnly: boolean;
  readonly fsType: string;
  readonly mountOptions: readonly string[];
  readonly accessModes: readonly string[];
  readonly attributes: Readonly<Record<string, string>>;
  readonly stageSecret?: SecretReference;
  readonly publishSecret?: SecretReference;
  readonly expandSecret?: SecretReference;
  /** The volume has grown to this number of bytes, and its file system has to follow. */
  readonly expandTo?: bigint;
}

interface SecretReference {
  readonly name?: string;
  readonly namespace?: string;
}

/** Dependencies of volume plugins. */
export interface VolumeServices {
  readonly client: ObjectClient;
  readonly runtime: Pick<ContainerRuntime, 'mountImage' | 'unmountImage'>;
  readonly objects: ObjectReader;
  readonly clock: Clock;
  readonly allocatable: () => Allocatable;
  /** The directory with the logs of this node's containers. */
  readonly podLogs: string;
  /** See `NodeAgentConfig`. */
  readonly hostRoot?: string;
  /** Absent: no hostPath is redirected. */
  readonly kubeletPaths?: KubeletPaths;
  /** Default: mount(8). */
  readonly mount?: typeof mount;
  /** Absent: volumes of CSI drivers are not supported. */
  readonly csi?: {
    mount(context: VolumeContext, volume: CsiVolume): Promise<MountedVolume>;
    unmount(podDirectory: string): Promise<void>;
  };
  /** Absent: all files are on disk. */
  readonly memory?: MemoryBacking;
  /** For events about expanded file systems. Absent: none are recorded. */
  readonly recorder?: EventRecorder;
  readonly metrics?: Pick<KubeletMetrics, 'volumeMount'>;
}

/**
 * Support for one volume type. Methods are idempotent. They reject with an `Error` whose message is used in the
 * FailedMount event.
 */
export interface VolumePlugin {
  /** The subdirectory for volumes of this type, for instance `kubernetes.io~configmap`. */
  readonly folder: string;
  handles(volume: VolumeSpec): boolean;
  setUp(context: VolumeContext): Promise<MountedVolume>;
  /** Whether the content is updated from the API: `setUp` is then repeated while the pod runs. */
  readonly isLive: boolean;
}

/** A volume that others are still preparing. The pod waits for it without an event. */
export class VolumePending extends Error {
  override readonly name = 'VolumePending';
}

export class VolumeError extends Error {
  override readonly name = 'VolumeError';

  /**
   * @param volume name of the PersistentVolume, or of the volume in the pod
   * @param operation `MountDevice`: the volume could not be prepared on the node. `SetUp`: it was not mounted for the pod.
   */
  constructor(
    readonly volume: string,
    message: string,
    readonly operation: 'MountDevice' | 'SetUp' = 'SetUp',
  ) {
    super(message);
  }
}

export function asVolumeError(error: unknown, volume: string, operation?: VolumeError['operation']): VolumeError {
  if (error instanceof VolumeError) return error;
  return new VolumeError(volume, errorMessage(error), operation);
}
