/** Annotations of PersistentVolumes and PersistentVolumeClaims through which binder, scheduler and provisioners work together. */
export const volumeAnnotations = {
  /** On a claim whose binding is complete. From then on, a missing volume means lost data. */
  bindCompleted: 'pv.kubernetes.io/bind-completed',
  /** On a volume or claim that a controller has bound. Without it, a user has bound them in advance. */
  boundByController: 'pv.kubernetes.io/bound-by-controller',
  /** On a volume: the provisioner that created it. */
  provisionedBy: 'pv.kubernetes.io/provisioned-by',
  /** On a claim: the node for which the scheduler wants a volume. */
  selectedNode: 'volume.kubernetes.io/selected-node',
  /** On a claim: the provisioner that is to create a volume for it. */
  storageProvisioner: 'volume.kubernetes.io/storage-provisioner',
  betaStorageProvisioner: 'volume.beta.kubernetes.io/storage-provisioner',
  /** On a volume of Nestor's provisioners: its claim belongs to a pod, so its data is not retained. */
  ephemeral: 'volumes.nestor.dev/ephemeral',
} as const;

/** On a claim that `nestor volume undelete` or `adopt` has created. It lacks the labels of the deleted claim, so a Compose project may take it. */
export const adoptedAnnotation = 'volumes.nestor.dev/adopted';
