/** How the volume controller and the node agents provide volumes that are directories of a node. */
export const localPath = {
  /** The provisioner of the StorageClass. */
  provisioner: 'nestor.dev/local-path',
  /** Annotation of a Node: the directory below which it has its volumes, each in a directory with the name of its PersistentVolume. */
  directory: 'nestor.dev/local-path-directory',
  /** Prefix of an annotation of a Node. The name of a volume follows, the value is a `RemovalState`. */
  removal: 'remove.local-path.nestor.dev/',
} as const;

/** The controller requests the removal of a volume's directory; the node agent responds `done`. */
export type RemovalState = 'requested' | 'done';
