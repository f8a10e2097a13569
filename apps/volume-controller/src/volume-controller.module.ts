import { Module } from '@nestjs/common';
import { AttachmentReconciler } from './attachment.reconciler';
import { ClaimReconciler } from './claim.reconciler';
import { EphemeralVolumeReconciler } from './ephemeral-volume.reconciler';
import { ExpandReconciler } from './expand.reconciler';
import { DefaultClassReconciler } from './local-path/default-class.reconciler';
import { LocalVolumes } from './local-path/local-volumes';
import { NodeRecordsReconciler } from './local-path/node-records.reconciler';
import { SnapshotRequestReconciler } from './local-path/snapshot-request.reconciler';
import { CloneSources } from './replicated/clone-sources';
import { VolumePlacer } from './replicated/placer';
import { ReplicatedProvisioner } from './replicated/provisioner';
import { ReplicatedReconciler } from './replicated/replicated.reconciler';
import { VolumeReporter } from './replicated/reporter';
import { VolumeRetention } from './replicated/retention';
import { SnapshotBinder } from './replicated/snapshot-binder';
import { SnapshotCache } from './replicated/snapshot-cache';
import { SnapshotTaker } from './replicated/snapshot-taker';
import { SnapshotReconciler } from './replicated/snapshot.reconciler';
import { VolumeCache } from './replicated/volume-cache';
import { ReservationReconciler } from './reservation.reconciler';
import { VolumeBinder } from './volume-binder';
import { VolumeMetrics } from './volume-metrics';
import { VolumeReconciler } from './volume.reconciler';

@Module({
  providers: [
    VolumeBinder,
    VolumeMetrics,
    LocalVolumes,
    ClaimReconciler,
    VolumeReconciler,
    ReservationReconciler,
    DefaultClassReconciler,
    NodeRecordsReconciler,
    SnapshotRequestReconciler,
    EphemeralVolumeReconciler,
    ExpandReconciler,
    AttachmentReconciler,
    VolumeCache,
    CloneSources,
    VolumeRetention,
    ReplicatedProvisioner,
    VolumePlacer,
    VolumeReporter,
    ReplicatedReconciler,
    SnapshotCache,
    SnapshotBinder,
    SnapshotTaker,
    SnapshotReconciler,
  ],
})
export class VolumeControllerModule {}
