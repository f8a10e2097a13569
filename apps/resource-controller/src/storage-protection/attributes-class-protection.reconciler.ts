import { type PersistentVolume, type PersistentVolumeClaim, resources, type VolumeAttributesClass } from '#api';
import { type ObjectClient } from '#client';
import {
  InjectClient,
  type Lister,
  InjectLister,
  InjectWatches,
  Reconciler,
  type Watches,
  removeFinalizer,
} from '#controller';
import { type DeepReadonly, type Stored, hasFinalizer } from '#machinery';

const FINALIZER = 'kubernetes.io/vac-protection';

/** Removes the finalizer of deleted VolumeAttributesClasses when no claim and no volume uses them. */
@Reconciler({ for: resources.volumeAttributesClasses, name: 'vac_protection' })
export class AttributesClassProtectionReconciler implements Reconciler<VolumeAttributesClass> {
  constructor(
    @InjectClient('volumeattributesclass-protection-controller') private readonly client: ObjectClient,
    @InjectLister(resources.persistentVolumeClaims) private readonly claims: Lister<PersistentVolumeClaim>,
    @InjectLister(resources.persistentVolumes) private readonly volumes: Lister<PersistentVolume>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.persistentVolumeClaims, classesOfClaim);
    watches.mapped(resources.persistentVolumes, classesOfVolume);
  }

  async reconcile(volumeClass: Stored<VolumeAttributesClass>): Promise<void> {
    const { name } = volumeClass.metadata;
    if (volumeClass.metadata.deletionTimestamp === undefined || !hasFinalizer(volumeClass, FINALIZER)) return;
    if (isUsed(name, this.claims.list(), this.volumes.list())) return;
    // The caches may not have the latest claims and volumes yet.
    const [claims, volumes] = await Promise.all([
      this.client.list(resources.persistentVolumeClaims),
      this.client.list(resources.persistentVolumes),
    ]);
    if (!isUsed(name, claims.items, volumes.items)) {
      await removeFinalizer(this.client, resources.volumeAttributesClasses, volumeClass, FINALIZER, 'update');
    }
  }
}

function isUsed(
  name: string,
  claims: readonly DeepReadonly<PersistentVolumeClaim>[],
  volumes: readonly DeepReadonly<PersistentVolume>[],
): boolean {
  return (
    claims.some((claim) => classesOfClaim(claim).includes(name)) ||
    volumes.some((volume) => classesOfVolume(volume).includes(name))
  );
}

/** The requested class, the current one, and the target of a change in progress. */
function classesOfClaim({ spec, status }: DeepReadonly<PersistentVolumeClaim>): string[] {
  const { currentVolumeAttributesClassName: current, modifyVolumeStatus } = status ?? {};
  const names = [spec?.volumeAttributesClassName, current, modifyVolumeStatus?.targetVolumeAttributesClassName];
  return names.flatMap((name) => name || []);
}

function classesOfVolume({ spec }: DeepReadonly<PersistentVolume>): string[] {
  return spec?.volumeAttributesClassName ? [spec.volumeAttributesClassName] : [];
}
