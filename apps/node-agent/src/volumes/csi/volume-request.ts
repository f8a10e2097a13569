import { createHash } from 'node:crypto';
import { type CSIDriver, type PersistentVolume, type PersistentVolumeClaim } from '#api';
import { type DeepReadonly, isConditionTrue, parseQuantity, wholeValue } from '#machinery';
import { type AccessMode, type VolumeCapability } from '#protocols/csi';
import { type CsiVolume, type VolumeContext, type VolumePlugin, type VolumeServices } from '../volume';

/** @param isReadOnly as the pod wants it */
export function persistentCsiVolume(
  { metadata, spec }: DeepReadonly<PersistentVolume>,
  claim: DeepReadonly<PersistentVolumeClaim>,
  isReadOnly: boolean,
): CsiVolume {
  const isGrown = isConditionTrue(claim.status, 'FileSystemResizePending');
  const source = spec!.csi!;
  return {
    driver: source.driver,
    volumeHandle: source.volumeHandle,
    name: metadata?.name ?? '',
    isInline: false,
    isBlock: spec?.volumeMode === 'Block',
    isReadOnly,
    fsType: source.fsType ?? '',
    mountOptions: spec?.mountOptions ?? [],
    accessModes: spec?.accessModes ?? [],
    attributes: source.volumeAttributes ?? {},
    stageSecret: source.nodeStageSecretRef,
    publishSecret: source.nodePublishSecretRef,
    expandSecret: source.nodeExpandSecretRef,
    ...(isGrown === true ? { expandTo: wholeValue(parseQuantity(spec?.capacity?.storage ?? '0')) } : {}),
  };
}

/** A volume that lives as long as the pod (KEP-596). */
export function inlineCsiVolume({ pod, volume: { name, csi } }: VolumeContext): CsiVolume {
  const { driver, fsType = '', readOnly = false, volumeAttributes = {}, nodePublishSecretRef } = csi!;
  const { uid = '', namespace } = pod.metadata ?? {};
  return {
    driver,
    volumeHandle: `csi-${sha256(`${uid}${name}`)}`,
    name,
    isInline: true,
    isBlock: false,
    isReadOnly: readOnly,
    fsType,
    mountOptions: [],
    accessModes: ['ReadWriteOnce'],
    attributes: volumeAttributes,
    ...(nodePublishSecretRef === undefined ? {} : { publishSecret: { ...nodePublishSecretRef, namespace } }),
  };
}

export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

interface CapabilityOptions {
  /** The driver distinguishes one writing pod from several on a node (KEP-2485). */
  readonly countsPods: boolean;
  /** Group that the driver gives the files to; '' for none. */
  readonly group: string;
}

/** The access that the driver has to provide. As upstream, the first access mode counts. */
export function capabilityOf(
  { accessModes: [mode = 'ReadWriteOnce'], isBlock, fsType, mountOptions }: CsiVolume,
  { countsPods, group }: CapabilityOptions,
  modes: typeof AccessMode,
): VolumeCapability {
  const accessModes: Readonly<Record<string, AccessMode>> = {
    ReadWriteOnce: countsPods ? modes.SINGLE_NODE_MULTI_WRITER : modes.SINGLE_NODE_WRITER,
    ReadWriteOncePod: countsPods ? modes.SINGLE_NODE_SINGLE_WRITER : modes.SINGLE_NODE_WRITER,
    ReadOnlyMany: modes.MULTI_NODE_READER_ONLY,
    ReadWriteMany: modes.MULTI_NODE_MULTI_WRITER,
  };
  const mount = { fsType, mountFlags: [...mountOptions], volumeMountGroup: group };
  return {
    accessType: isBlock ? { $case: 'block', block: {} } : { $case: 'mount', mount },
    accessMode: { mode: accessModes[mode] ?? modes.UNKNOWN },
  };
}

/** What the driver wants to know about the pod. */
export function podAttributes(
  { pod: { metadata, spec } }: VolumeContext,
  { isInline }: CsiVolume,
  driver: DeepReadonly<CSIDriver> | undefined,
): Record<string, string> {
  if (driver?.spec.podInfoOnMount !== true) return {};
  const prefix = 'csi.storage.k8s.io/';
  return {
    [`${prefix}pod.name`]: metadata?.name ?? '',
    [`${prefix}pod.namespace`]: metadata?.namespace ?? '',
    [`${prefix}pod.uid`]: metadata?.uid ?? '',
    [`${prefix}serviceAccount.name`]: spec?.serviceAccountName ?? '',
    [`${prefix}ephemeral`]: String(isInline),
  };
}

/** Whether the agent gives the files to the pod's `fsGroup` (KEP-1682). */
export function appliesFsGroup(
  { isReadOnly, isBlock, fsType, accessModes }: CsiVolume,
  driver: DeepReadonly<CSIDriver> | undefined,
): boolean {
  const policy = driver?.spec.fsGroupPolicy ?? 'ReadWriteOnceWithFSType';
  if (isReadOnly || isBlock || policy === 'None') return false;
  const isExclusive = accessModes.some((mode) => mode === 'ReadWriteOnce' || mode === 'ReadWriteOncePod');
  return policy === 'File' || (fsType !== '' && isExclusive);
}

/** Volumes that a pod gets from a driver without a claim. */
export function inlineCsi({ csi }: VolumeServices): VolumePlugin {
  return {
    folder: 'kubernetes.io~csi',
    handles: (volume) => volume.csi !== undefined && csi !== undefined,
    isLive: false,
    setUp: (context) => csi!.mount(context, inlineCsiVolume(context)),
  };
}
