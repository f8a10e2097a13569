import { declareCustomResource } from '#api';
import { type KubernetesObject } from '#machinery';

/** The names that kubernetes-csi/external-snapshotter uses, so that its controller and Nestor's can work on the same objects. */
export const snapshotApi = {
  group: 'snapshot.storage.k8s.io',
  defaultClassAnnotation: 'snapshot.storage.kubernetes.io/is-default-class',
  /** Of a claim, until its snapshots are taken. */
  claimFinalizer: 'snapshot.storage.kubernetes.io/pvc-as-source-protection',
  /** Of a VolumeSnapshot, while a claim is restored from it. */
  sourceFinalizer: 'snapshot.storage.kubernetes.io/volumesnapshot-as-source-protection',
  /** Of a VolumeSnapshot with the policy `Delete`, until its content is gone. */
  boundFinalizer: 'snapshot.storage.kubernetes.io/volumesnapshot-bound-protection',
  contentFinalizer: 'snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection',
} as const;

type DeletionPolicy = 'Delete' | 'Retain';

interface SnapshotState {
  readonly readyToUse?: boolean;
  readonly error?: { readonly message?: string; readonly time?: string };
}

export interface VolumeSnapshot extends KubernetesObject {
  readonly spec: {
    readonly source: { readonly persistentVolumeClaimName?: string; readonly volumeSnapshotContentName?: string };
    readonly volumeSnapshotClassName?: string;
  };
  readonly status?: SnapshotState & {
    readonly boundVolumeSnapshotContentName?: string;
    readonly creationTime?: string;
    readonly restoreSize?: string;
  };
}

export interface VolumeSnapshotContent extends KubernetesObject {
  readonly spec: {
    readonly driver: string;
    readonly deletionPolicy: DeletionPolicy;
    /** The volume to take a snapshot of, or a snapshot that exists. */
    readonly source: { readonly volumeHandle?: string; readonly snapshotHandle?: string };
    readonly sourceVolumeMode?: string;
    readonly volumeSnapshotClassName?: string;
    /** The only VolumeSnapshot that may use this content. Tenants cannot write it. */
    readonly volumeSnapshotRef: Readonly<Partial<Record<'apiVersion' | 'kind' | 'namespace' | 'name' | 'uid', string>>>;
  };
  readonly status?: SnapshotState & {
    /** `volume/name`, with a key of `named` in the volume's status. */
    readonly snapshotHandle?: string;
    /** In nanoseconds since the epoch. The client reads integers beyond 2^53 as bigints. */
    readonly creationTime?: number | bigint;
    readonly restoreSize?: number;
  };
}

export interface VolumeSnapshotClass extends KubernetesObject {
  readonly driver: string;
  readonly deletionPolicy: DeletionPolicy;
}

const apiVersion = `${snapshotApi.group}/v1`;

export const volumeSnapshots = declareCustomResource<VolumeSnapshot>(apiVersion, 'VolumeSnapshot', {
  shortNames: ['vs'],
  namespaced: true,
  hasStatus: true,
});
export const volumeSnapshotContents = declareCustomResource<VolumeSnapshotContent>(
  apiVersion,
  'VolumeSnapshotContent',
  { shortNames: ['vsc', 'vscs'], namespaced: false, hasStatus: true },
);
export const volumeSnapshotClasses = declareCustomResource<VolumeSnapshotClass>(apiVersion, 'VolumeSnapshotClass', {
  plural: 'volumesnapshotclasses',
  shortNames: ['vsclass', 'vsclasses'],
  namespaced: false,
});
