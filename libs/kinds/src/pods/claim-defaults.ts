import { type PersistentVolumeClaimSpec } from '#api';
import { roundResources } from './resource-defaults';

/** Sets the defaults of a claim spec, also in ephemeral volumes of pods and in StatefulSets. */
export function setClaimSpecDefaults(spec: PersistentVolumeClaimSpec): void {
  spec.volumeMode ??= 'Filesystem';
  roundResources(spec.resources);
  // Go always encodes this pointer.
  if (spec.dataSource !== undefined) spec.dataSource.apiGroup ??= null as unknown as string;
  if (spec.dataSourceRef !== undefined) spec.dataSourceRef.apiGroup ??= null as unknown as string;
}
