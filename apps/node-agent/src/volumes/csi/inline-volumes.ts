import { type VolumePlugin, type VolumeServices } from '../volume';
import { inlineCsiVolume } from './volume-request';

/** Volumes that a pod gets from a driver without a claim. */
export function inlineCsi({ csi }: VolumeServices): VolumePlugin {
  return {
    folder: 'kubernetes.io~csi',
    handles: (volume) => volume.csi !== undefined && csi !== undefined,
    isLive: false,
    setUp: (context) => csi!.mount(context, inlineCsiVolume(context)),
  };
}
