/** How the volume controller and the node agents provide volumes that are directories of a node. */
export const localPath = {
  /** The provisioner of the StorageClass. */
  provisioner: 'nestor.dev/local-path',
  /** Annotation of a Node: the directory below which it has its volumes, each in a directory with the name of its PersistentVolume. */
  directory: 'nestor.dev/local-path-directory',
  /** Prefix of an annotation of a Node. The name of a volume follows, the value is a `RemovalState`. */
  removal: 'remove.local-path.nestor.dev/',
  /** Annotation of a Node: its `LocalRecords`, as JSON. */
  records: 'nestor.dev/local-path-records',
  /** Annotation of a PersistentVolume that a pod has mounted, or that a restore has filled. If its directory is missing, the mount fails instead of creating an empty one. */
  used: 'nestor.dev/local-path-used',
  /** Condition of a claim that takes too much of its node's disk. The reason is a `ClaimDiskState`. */
  condition: 'nestor.dev/DiskUsage',
  /** The volume stays until its directory is removed, also if a user deletes it. */
  finalizer: 'external-provisioner.volume.kubernetes.io/finalizer',
} as const;

/** The controller requests the removal of a volume's directory; the node agent responds `done`. */
export type RemovalState = 'requested' | 'done';

/**
 * What an annotation of its Node asks a node agent to do with a volume. The agent removes the annotation when it has done that.
 * - `release` records that a claim is gone. The value is the `ClaimIdentity`, as JSON.
 * - `retain`, with the same value, turns a requested removal into retention. Agents of version 0.2.0 ignore it.
 * - `restore` ends the retention, and keeps the data.
 * - `expire` deletes the data if the value is its `deletedAt`.
 * - `discard` deletes the data.
 */
export type LocalRequest = 'release' | 'retain' | 'restore' | 'expire' | 'discard';

export function requestAnnotation(request: LocalRequest, volume: string): string {
  return `${request}.local-path.nestor.dev/${volume}`;
}

export type ClaimDiskState = 'BeyondSize' | 'StoppedBeyondSize' | 'StoppedOnFullDisk';

/** @param reason of a claim's condition `localPath.condition` */
export function areWritersStopped(reason: string | undefined): boolean {
  return reason === 'StoppedBeyondSize' || reason === 'StoppedOnFullDisk';
}
