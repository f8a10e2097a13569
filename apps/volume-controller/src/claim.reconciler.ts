import { type PersistentVolume, type PersistentVolumeClaim, type Pod, resources, type StorageClass } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  type Informer,
  type Lister,
  InjectClient,
  InjectInformer,
  InjectLister,
  InjectRecorder,
  InjectWatches,
  Reconciler,
  type ReconcileResult,
  type Watches,
} from '#controller';
import { type Stored, formatKey, keyOf } from '#machinery';
import { isPodTerminal } from '#pods';
import {
  choosesStorageClass,
  claimNameOf,
  csiDriverOf,
  defaultStorageClass,
  findVolume,
  isVolumeOf,
  localPath,
  mismatch,
  storageClassOf,
  volumeAnnotations,
} from '#volumes';
import { LocalVolumes } from './local-path/local-volumes';
import { type ClaimView, VolumeBinder, type VolumeView } from './volume-binder';

/** The index of claims by the volume that they name; '' for claims without one. */
const BY_VOLUME = 'volume-name';
/** Upstream's `--pvclaimbinder-sync-period`: how often events report what an unbound claim waits for. */
const RESYNC_MS = 15_000;

/** Finds a volume for each PersistentVolumeClaim, and detects claims that have lost theirs. One at a time, so that no two claims get one volume. */
@Reconciler({ for: resources.persistentVolumeClaims, name: 'claims', workers: 1 })
export class ClaimReconciler implements Reconciler<PersistentVolumeClaim> {
  constructor(
    private readonly binder: VolumeBinder,
    private readonly localVolumes: LocalVolumes,
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('persistentvolume-controller') private readonly recorder: EventRecorder,
    @InjectInformer(resources.persistentVolumeClaims) private readonly claims: Informer<PersistentVolumeClaim>,
    @InjectLister(resources.persistentVolumes) private readonly volumes: Lister<PersistentVolume>,
    @InjectLister(resources.storageClasses) private readonly classes: Lister<StorageClass>,
    @InjectLister(resources.pods) private readonly pods: Lister<Pod>,
    @InjectWatches() watches: Watches,
  ) {
    this.claims.addIndex(BY_VOLUME, ({ spec }) => [spec?.volumeName ?? '']);
    watches.mapped(resources.persistentVolumes, (volume) => this.claimsFor(volume));
    watches.mapped(resources.storageClasses, ({ metadata }) =>
      this.unboundClaims((claim) => !choosesStorageClass(claim) || storageClassOf(claim) === metadata.name),
    );
  }

  async reconcile(claim: Stored<PersistentVolumeClaim>): Promise<ReconcileResult | void> {
    if (claim.metadata.annotations?.[volumeAnnotations.bindCompleted] !== undefined) return this.checkBinding(claim);
    const volumeName = claim.spec?.volumeName ?? '';
    await (volumeName === '' ? this.findVolume(claim) : this.bindTo(volumeName, claim));
    return { requeueAfterMs: RESYNC_MS };
  }

  /** The claims that a change of the volume can affect. */
  private claimsFor(volume: VolumeView): string[] {
    const { claimRef } = volume.spec ?? {};
    const naming = this.claims.lister.byIndex(BY_VOLUME, volume.metadata?.name ?? '').map(keyOf);
    if (claimRef !== undefined) return [...naming, formatKey(claimRef.namespace ?? '', claimRef.name ?? '')];
    return [...naming, ...this.unboundClaims((claim) => storageClassOf(claim) === storageClassOf(volume))];
  }

  private unboundClaims(isAffected: (claim: ClaimView) => boolean): string[] {
    return this.claims.lister.byIndex(BY_VOLUME, '').filter(isAffected).map(keyOf);
  }

  private async checkBinding(claim: ClaimView): Promise<void> {
    const volumeName = claim.spec?.volumeName ?? '';
    if (volumeName === '')
      return this.lose(
        claim,
        'ClaimLost',
        'Bound claim has lost reference to PersistentVolume. Data on the volume is lost!',
      );
    const volume = this.volumes.get('', volumeName);
    if (volume === undefined)
      return this.lose(claim, 'ClaimLost', 'Bound claim has lost its PersistentVolume. Data on the volume is lost!');
    const { claimRef } = volume.spec ?? {};
    if (claimRef === undefined || claimRef.uid === claim.metadata?.uid) return this.binder.bind(volume, claim);
    const text = 'Two claims are bound to the same volume, this one is bound incorrectly';
    return this.lose(claim, 'ClaimMisbound', text);
  }

  private async lose(claim: ClaimView, reason: string, message: string): Promise<void> {
    if (claim.status?.phase === 'Lost') return;
    await this.binder.setClaimPhase(claim, 'Lost');
    this.recorder.event(claim, 'Warning', reason, message);
  }

  /** For a claim whose user has chosen the volume. */
  private async bindTo(name: string, claim: ClaimView): Promise<void> {
    const volume = this.volumes.get('', name);
    if (volume !== undefined && isVolumeOf(volume, claim)) return this.binder.bind(volume, claim);
    if (volume?.spec?.claimRef !== undefined) {
      this.recorder.event(claim, 'Warning', 'FailedBinding', `volume "${name}" already bound to a different claim.`);
    } else if (volume !== undefined) {
      const error = mismatch(volume, claim);
      if (error === undefined) return this.binder.bind(volume, claim);
      this.recorder.event(claim, 'Warning', 'VolumeMismatch', `Cannot bind to requested volume "${name}": ${error}`);
    }
    await this.binder.setClaimPhase(claim, 'Pending');
  }

  private async findVolume(claim: ClaimView): Promise<void> {
    const storageClass = this.classes.get('', storageClassOf(claim));
    const isDelayed = storageClass?.volumeBindingMode === 'WaitForFirstConsumer';
    const volume = findVolume(claim, this.volumes.list(), { isDelayed });
    if (volume !== undefined) return this.binder.bind(volume, claim);
    if (await this.chooseDefaultClass(claim)) return;
    if (isDelayed && claim.metadata?.annotations?.[volumeAnnotations.selectedNode] === undefined) {
      const [reason, message] = waitingFor(this.unscheduledPods(claim));
      this.recorder.event(claim, 'Normal', reason, message);
    } else if (storageClassOf(claim) !== '') {
      return this.provision(claim, storageClass);
    } else {
      const message = 'no persistent volumes available for this claim and no storage class is set';
      this.recorder.event(claim, 'Normal', 'FailedBinding', message);
    }
    await this.binder.setClaimPhase(claim, 'Pending');
  }

  /** Gives a claim that was created without a default class the one that exists now (KEP-3333). */
  private async chooseDefaultClass(claim: ClaimView): Promise<boolean> {
    if (choosesStorageClass(claim)) return false;
    const storageClassName = defaultStorageClass(this.classes.list())?.metadata?.name;
    if (storageClassName === undefined) return false;
    const spec = { ...claim.spec, storageClassName };
    await this.client.update(resources.persistentVolumeClaims, { ...claim, spec });
    return true;
  }

  private unscheduledPods({ metadata }: ClaimView): string[] {
    const uses = (pod: Stored<Pod>): boolean =>
      (pod.spec?.volumes ?? []).some((volume) => claimNameOf(pod, volume) === metadata?.name);
    return this.pods
      .list(metadata?.namespace)
      .filter((pod) => !isPodTerminal(pod) && !pod.spec?.nodeName && uses(pod))
      .map((pod) => pod.metadata.name);
  }

  /** Asks the provisioner of the class for a volume. */
  private async provision(claim: ClaimView, storageClass: Stored<StorageClass> | undefined): Promise<void> {
    const { recorder } = this;
    if (storageClass === undefined) {
      const text = `storageclass.storage.k8s.io "${storageClassOf(claim)}" not found`;
      return recorder.event(claim, 'Warning', 'ProvisioningFailed', text);
    }
    const provisioner = csiDriverOf(storageClass.provisioner);
    if (provisioner.startsWith('kubernetes.io/')) {
      return recorder.event(claim, 'Warning', 'ProvisioningFailed', `no volume plugin matched name: ${provisioner}`);
    }
    if (provisioner === localPath.provisioner) return this.localVolumes.provision(claim, storageClass);
    await this.annotate(claim, provisioner);
    const text =
      `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. ` +
      'If volume creation is delayed, please verify that the provisioner is running and correctly registered.';
    recorder.event(claim, 'Normal', 'ExternalProvisioning', text);
  }

  private async annotate(claim: ClaimView, provisioner: string): Promise<void> {
    const { storageProvisioner, betaStorageProvisioner } = volumeAnnotations;
    const known = claim.metadata?.annotations;
    if (known?.[storageProvisioner] === provisioner && known[betaStorageProvisioner] === provisioner) return;
    const annotations = { ...known, [storageProvisioner]: provisioner, [betaStorageProvisioner]: provisioner };
    await this.client.update(resources.persistentVolumeClaims, {
      ...claim,
      metadata: { ...claim.metadata, annotations },
    });
  }
}

function waitingFor(pods: readonly string[]): readonly [reason: string, message: string] {
  if (pods.length === 0) return ['WaitForFirstConsumer', 'waiting for first consumer to be created before binding'];
  return ['WaitForPodScheduled', `waiting for ${pods.length > 1 ? 'pods' : 'pod'} ${pods.join(',')} to be scheduled`];
}
