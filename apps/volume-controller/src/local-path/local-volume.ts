import path from 'node:path';
import { type Node, type PersistentVolume, type StorageClass } from '#api';
import { type DeepReadonly } from '#machinery';
import { type ClaimIdentity, ephemeralMark, localPath, referenceTo, storageClassOf, volumeAnnotations } from '#volumes';
import { type ClaimView, type VolumeView } from '../volume-binder';

const hostname = 'kubernetes.io/hostname';

/** A volume for a claim, in a directory of a node. Its name derives from the claim, so it cannot be created twice. @throws if the claim cannot have one */
export function localVolume(
  claim: ClaimView,
  storageClass: DeepReadonly<StorageClass>,
  node: DeepReadonly<Node>,
): PersistentVolume {
  const { accessModes = [], resources, dataSource, dataSourceRef } = claim.spec ?? {};
  const { name: nodeName = '', annotations, labels } = node.metadata ?? {};
  const directory = annotations?.[localPath.directory];
  if (directory === undefined) throw new Error(`node ${nodeName} has no directory for volumes`);
  checkSupported(claim);
  // The user expects a copy of the source, and would get an empty volume.
  if ((dataSource ?? dataSourceRef) !== undefined) throw new Error('claims with a dataSource are not supported');
  const name = `pvc-${claim.metadata?.uid}`;
  const policy = storageClass.reclaimPolicy ?? 'Delete';
  const affinity = { key: hostname, operator: 'In', values: [labels?.[hostname] ?? nodeName] };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name,
      annotations: { ...ephemeralMark(claim), [volumeAnnotations.provisionedBy]: localPath.provisioner },
      ...(policy === 'Delete' ? { finalizers: [localPath.finalizer] } : {}),
    },
    spec: {
      accessModes: [...accessModes],
      capacity: { storage: resources?.requests?.storage ?? '0' },
      claimRef: referenceTo(claim),
      local: { path: path.posix.join(directory, name) },
      ...(storageClass.mountOptions && { mountOptions: [...storageClass.mountOptions] }),
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [affinity] }] } },
      persistentVolumeReclaimPolicy: policy,
      storageClassName: storageClassOf(claim),
      volumeMode: 'Filesystem',
    },
  };
}

/** @throws if a directory on one node cannot serve the claim */
export function checkSupported({ spec }: ClaimView): void {
  const { accessModes = [], selector, volumeMode } = spec ?? {};
  if (selector !== undefined) throw new Error('claims with a selector are not supported');
  if (volumeMode === 'Block') throw new Error('volumes with volumeMode Block are not supported');
  const isShared = accessModes.some((mode) => mode !== 'ReadWriteOnce' && mode !== 'ReadWriteOncePod');
  if (isShared) throw new Error('only the access modes ReadWriteOnce and ReadWriteOncePod are supported');
}

/** Whether the provisioner of `local-path` has created the volume. */
export function isLocalVolume({ metadata, spec }: VolumeView): boolean {
  const provisioner = metadata?.annotations?.[volumeAnnotations.provisionedBy];
  return provisioner === localPath.provisioner && spec?.local !== undefined;
}

/** The claim that a released volume had. */
export function formerClaimOf({ spec }: VolumeView): ClaimIdentity {
  const { namespace, name, uid = '' } = spec?.claimRef ?? {};
  return { name: `${namespace}/${name}`, uid };
}
