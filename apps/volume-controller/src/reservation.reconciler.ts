import { type Namespace, type PersistentVolume, resources } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient, InjectLister, InjectWatches, type Lister, Reconciler, type Watches } from '#controller';
import { keyOf, type Stored } from '#machinery';
import { reservationAnnotation } from '#volumes';

/**
 * A restore, a migration or an adoption reserves a volume for the name of a claim, and then creates that claim. If the command is
 * interrupted and the namespace is deleted, this releases the volume. Its data stays.
 */
@Reconciler({ for: resources.persistentVolumes, name: 'volume_reservations', workers: 1, only: hasReservation })
export class ReservationReconciler implements Reconciler<PersistentVolume> {
  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectLister(resources.persistentVolumes) volumes: Lister<PersistentVolume>,
    @InjectLister(resources.namespaces) private readonly namespaces: Lister<Namespace>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.namespaces, () => volumes.list().filter(hasReservation).map(keyOf));
  }

  async reconcile(volume: Stored<PersistentVolume>): Promise<void> {
    const { [reservationAnnotation]: reservation = '', ...annotations } = volume.metadata.annotations ?? {};
    const [name = '', uid] = reservation.split('/');
    const { claimRef } = volume.spec ?? {};
    const withoutReservation = { ...volume, metadata: { ...volume.metadata, annotations } };
    if (claimRef?.uid) {
      // An administrator may reserve the volume again later. Waiting for the phase avoids a conflict with the binder.
      if (['Bound', 'Released'].includes(volume.status?.phase ?? ''))
        await this.client.update(resources.persistentVolumes, withoutReservation);
      return;
    }
    // A namespace that the cache lacks may have just been created.
    const namespace = claimRef?.namespace === name ? this.namespaces.get('', name) : undefined;
    if (namespace === undefined) return;
    const isDeleting = namespace.metadata.deletionTimestamp !== undefined;
    const hasEnded = namespace.metadata.uid === uid ? isDeleting : !isDeleting;
    if (!hasEnded) return;
    // No claim has the UID of a Namespace, so the volume becomes `Released`.
    const spec = { ...volume.spec, claimRef: { ...claimRef, uid }, persistentVolumeReclaimPolicy: 'Retain' };
    await this.client.update(resources.persistentVolumes, { ...withoutReservation, spec });
  }
}

function hasReservation({ metadata }: Stored<PersistentVolume>): boolean {
  return metadata.annotations?.[reservationAnnotation] !== undefined;
}
