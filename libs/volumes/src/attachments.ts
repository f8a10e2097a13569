import { createHash } from 'node:crypto';
import { type PersistentVolume, type VolumeAttachment } from '#api';
import { type DeepReadonly } from '#machinery';

type Source = Pick<NonNullable<DeepReadonly<NonNullable<PersistentVolume['spec']>>['csi']>, 'driver' | 'volumeHandle'>;

export function attachmentName({ driver, volumeHandle }: Source, nodeName: string): string {
  return `csi-${createHash('sha256').update(`${volumeHandle}${driver}${nodeName}`).digest('hex')}`;
}

/** How a node names a CSI volume in `status.volumesInUse`. */
export function uniqueVolumeName({ driver, volumeHandle }: Source): string {
  return `kubernetes.io/csi/${driver}^${volumeHandle}`;
}

/** Whether a VolumeAttachment is for this entry of `volumesInUse` or `volumesAttached` of its node. */
export function isAttachmentOf({ metadata, spec }: DeepReadonly<VolumeAttachment>, volume: string): boolean {
  const prefix = uniqueVolumeName({ driver: spec.attacher, volumeHandle: '' });
  if (!volume.startsWith(prefix)) return false;
  const volumeHandle = volume.slice(prefix.length);
  return attachmentName({ driver: spec.attacher, volumeHandle }, spec.nodeName) === metadata?.name;
}
