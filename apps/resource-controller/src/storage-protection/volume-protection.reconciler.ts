import { type PersistentVolume, resources } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient, Reconciler, removeFinalizer } from '#controller';
import { type Stored, hasFinalizer } from '#machinery';

const FINALIZER = 'kubernetes.io/pv-protection';

/** Lets deleted PersistentVolumes go once they are not bound to a claim. */
@Reconciler({ for: resources.persistentVolumes, name: 'pv_protection' })
export class VolumeProtectionReconciler implements Reconciler<PersistentVolume> {
  constructor(@InjectClient('pv-protection-controller') private readonly client: ObjectClient) {}

  async reconcile(volume: Stored<PersistentVolume>): Promise<void> {
    if (volume.metadata.deletionTimestamp === undefined || !hasFinalizer(volume, FINALIZER)) return;
    if (volume.status?.phase === 'Bound') return;
    await removeFinalizer(this.client, resources.persistentVolumes, volume, FINALIZER, 'update');
  }
}
