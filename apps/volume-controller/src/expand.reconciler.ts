import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import { type EventRecorder, InjectClient, type Lister, InjectLister, InjectRecorder, Reconciler } from '#controller';
import { type Stored, compareQuantities, parseQuantity, withoutCondition } from '#machinery';
import { boundVolumeOf, localPath } from '#volumes';
import { isLocalVolume } from './local-path/local-volume';
import { type VolumeView } from './volume-binder';

/**
 * Expands volumes when their claims ask for more storage. Volumes of `local-path` have the size of the node's disk, so only the objects change. All
 * others are left to external controllers.
 */
@Reconciler({
  for: resources.persistentVolumeClaims,
  updates: (claim, old) => requested(claim) !== requested(old),
  name: 'volume_expand',
})
export class ExpandReconciler implements Reconciler<PersistentVolumeClaim> {
  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('volume_expand') private readonly recorder: EventRecorder,
    @InjectRecorder(localPath.provisioner) private readonly localRecorder: EventRecorder,
    @InjectLister(resources.persistentVolumes) private readonly volumes: Lister<PersistentVolume>,
  ) {}

  async reconcile(claim: Stored<PersistentVolumeClaim>): Promise<void> {
    if (claim.status?.phase !== 'Bound' || !isSmaller(claim.status.capacity?.storage, requested(claim))) return;
    const volume = boundVolumeOf(claim, (name) => this.volumes.get('', name));
    if (volume === undefined) return;
    if (isLocalVolume(volume)) return this.expand(claim, volume);
    const text = 'waiting for an external controller to expand this PVC';
    this.recorder.event(claim, 'Normal', 'ExternalExpanding', text);
  }

  private async expand(claim: Stored<PersistentVolumeClaim>, volume: VolumeView): Promise<void> {
    const { client } = this;
    const capacity = { storage: requested(claim) };
    if (isSmaller(volume.spec?.capacity?.storage, capacity.storage)) {
      await client.update(resources.persistentVolumes, { ...volume, spec: { ...volume.spec, capacity } });
    }
    // The node sets the condition again if the files still do not fit.
    const conditions = claim.status?.conditions && withoutCondition(claim.status, localPath.condition);
    const next = { ...claim, status: { ...claim.status, capacity, allocatedResources: capacity, conditions } };
    await client.update(resources.persistentVolumeClaims, next, { subresource: 'status' });
    this.localRecorder.event(claim, 'Normal', 'VolumeResizeSuccessful', 'Resize volume succeeded');
  }
}

function requested({ spec }: Stored<PersistentVolumeClaim>): string {
  return spec?.resources?.requests?.storage ?? '0';
}

function isSmaller(a = '0', b: string): boolean {
  return compareQuantities(parseQuantity(a), parseQuantity(b)) < 0;
}
