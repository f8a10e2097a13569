import { type Node, type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  type Informer,
  InjectClient,
  type Lister,
  InjectInformer,
  InjectLister,
  InjectRecorder,
  InjectWatches,
  Reconciler,
  type Watches,
} from '#controller';
import { type Stored, ignoring, keyOf } from '#machinery';
import { hasOtherVolumeMode, localPath, volumeAnnotations } from '#volumes';
import { isLocalVolume } from './local-path/local-volume';
import { LocalVolumes } from './local-path/local-volumes';
import { type ClaimView, VolumeBinder, type VolumeView } from './volume-binder';

/** Keeps the phase of each PersistentVolume, and reclaims volumes whose claim is deleted. */
@Reconciler({ for: resources.persistentVolumes, name: 'volumes', workers: 1 })
export class VolumeReconciler implements Reconciler<PersistentVolume> {
  constructor(
    private readonly binder: VolumeBinder,
    private readonly localVolumes: LocalVolumes,
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('persistentvolume-controller') private readonly recorder: EventRecorder,
    @InjectInformer(resources.persistentVolumes) private readonly volumes: Informer<PersistentVolume>,
    @InjectLister(resources.persistentVolumeClaims) private readonly claims: Lister<PersistentVolumeClaim>,
    @InjectWatches() watches: Watches,
  ) {
    this.volumes.addIndex('claim', ({ spec }) => [`${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`]);
    watches.mapped(resources.persistentVolumeClaims, ({ metadata }) =>
      this.volumes.lister.byIndex('claim', `${metadata.namespace}/${metadata.name}`).map(keyOf),
    );
    // A node that responds, or leaves the cluster.
    watches.mapped(resources.nodes, (node) => removedVolumes(node));
  }

  async reconcile(volume: Stored<PersistentVolume>): Promise<void> {
    const { name } = volume.metadata;
    if (!volume.spec?.claimRef?.uid) {
      await this.binder.setVolumePhase(volume, 'Available');
      return;
    }
    const claim = await this.claimOf(volume);
    if (claim === undefined) return this.release(volume);
    const bound = claim.spec?.volumeName ?? '';
    if (bound === name) await this.binder.setVolumePhase(volume, 'Bound');
    else if (bound !== '') await this.giveUp(volume);
    else if (hasOtherVolumeMode(volume, claim)) this.reportVolumeMode(volume, claim);
    // Otherwise the claim is about to be bound, which ClaimReconciler does.
  }

  gone(name: string): Promise<void> {
    return this.localVolumes.forget(name);
  }

  /** The claim that the volume is bound to. Asks the API before it says that there is none, because data may be deleted then. */
  private async claimOf(volume: VolumeView): Promise<ClaimView | undefined> {
    const { namespace = '', name = '', uid } = volume.spec?.claimRef ?? {};
    const cached = this.claims.get(namespace, name);
    if (cached?.metadata?.uid === uid) return cached;
    const claim = await ignoring(this.client.get(resources.persistentVolumeClaims, { namespace, name }), 'NotFound');
    return claim?.metadata?.uid === uid ? claim : undefined;
  }

  /** The claim is bound to another volume. */
  private async giveUp(volume: VolumeView): Promise<void> {
    const isProvisioned = volume.metadata?.annotations?.[volumeAnnotations.provisionedBy] !== undefined;
    if (isProvisioned && volume.spec?.persistentVolumeReclaimPolicy === 'Delete') await this.release(volume);
    else await this.binder.unbind(volume);
  }

  private reportVolumeMode(volume: VolumeView, claim: ClaimView): void {
    const end = 'due to incompatible volumeMode.';
    const forVolume = `Cannot bind PersistentVolume to requested PersistentVolumeClaim "${claim.metadata?.name}" ${end}`;
    this.recorder.event(volume, 'Warning', 'VolumeMismatch', forVolume);
    const forClaim = `Cannot bind PersistentVolume "${volume.metadata?.name}" to requested PersistentVolumeClaim ${end}`;
    this.recorder.event(claim, 'Warning', 'VolumeMismatch', forClaim);
  }

  private async release(volume: VolumeView): Promise<void> {
    const isReleased = ['Released', 'Failed'].includes(volume.status?.phase ?? '');
    const released = isReleased ? volume : await this.binder.setVolumePhase(volume, 'Released');
    const policy = volume.spec?.persistentVolumeReclaimPolicy;
    if (policy === 'Delete') await this.delete(released);
    // Otherwise a user could not delete the volume after changing its policy.
    else if (isLocalVolume(released)) await this.localVolumes.removeFinalizer(released);
    if (policy === 'Recycle') {
      await this.fail(released, 'VolumeFailedRecycle', 'No recycler plugin found for the volume!');
    }
  }

  private async delete(volume: VolumeView): Promise<void> {
    const { metadata, spec } = volume;
    const name = metadata?.name ?? '';
    const provisioner = metadata?.annotations?.[volumeAnnotations.provisionedBy] ?? '';
    if (isLocalVolume(volume)) return this.localVolumes.delete(volume);
    const isExternal = provisioner === '' ? spec?.csi !== undefined : !provisioner.startsWith('kubernetes.io/');
    if (isExternal) return;
    const path = spec?.hostPath?.path;
    if (path === undefined) {
      // NFS is the only other type that upstream's controller has a plugin for.
      const cause = spec?.nfs === undefined ? 'no volume plugin matched' : 'no deletable volume plugin matched';
      const text = `error getting deleter volume plugin for volume "${name}": ${cause}`;
      await this.fail(volume, 'VolumeFailedDelete', text);
    } else if (!/\/tmp\/.+/.test(path)) {
      const text = `host_path deleter only supports /tmp/.+ but received provided ${path}`;
      await this.fail(volume, 'VolumeFailedDelete', text);
    } else if (metadata?.deletionTimestamp === undefined) {
      // The directory stays: upstream's controller removes it on its own host, which is not the node that has the data.
      const preconditions = { uid: metadata?.uid };
      await this.client.delete(resources.persistentVolumes, { namespace: '', name }, { preconditions });
    }
  }

  private async fail(volume: VolumeView, reason: string, message: string): Promise<void> {
    if (volume.status?.phase === 'Failed') return;
    await this.binder.setVolumePhase(volume, 'Failed', message);
    this.recorder.event(volume, 'Warning', reason, message);
  }
}

/** Names of volumes whose removal the node was asked for. */
function removedVolumes({ metadata }: Stored<Node>): string[] {
  return Object.keys(metadata.annotations ?? {})
    .filter((name) => name.startsWith(localPath.removal))
    .map((name) => name.slice(localPath.removal.length));
}
