import { Injectable } from '@nestjs/common';
import { type PersistentVolume, type PersistentVolumeClaim, resources, type StorageClass } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  InjectClient,
  InjectLister,
  InjectRecorder,
  type Lister,
  removeFinalizer,
  InjectClock,
} from '#controller';
import {
  errorMessage,
  formatBytes,
  ignoring,
  keyOf,
  objectKey,
  type Stored,
  type DeepReadonly,
  type Clock,
} from '#machinery';
import { ephemeralMark, referenceTo, storageClassOf, volumeAnnotations } from '#volumes';
import {
  newPersistentVolume,
  newReplicatedVolume,
  replicated,
  type ReplicatedVolume,
  replicatedVolumes,
  reservedBytes,
  storageBytes,
  type VolumeSpec,
} from '#volumes/replicated';
import { checkSupported } from '../local-path/local-volume';
import { CloneSources } from './clone-sources';
import { VolumeRetention } from './retention';
import { PROVISIONER, VolumeCache } from './volume-cache';

type Claim = Stored<PersistentVolumeClaim>;

/** Each pass finds the same failures again. */
const REPEAT_MS = 60_000;

/** Creates, expands and deletes replicated volumes. Its methods must not run concurrently, because they reserve space. */
@Injectable()
export class ReplicatedProvisioner {
  private readonly warnedAt = new WeakMap<Claim, number>();

  constructor(
    private readonly cache: VolumeCache,
    private readonly sources: CloneSources,
    private readonly retention: VolumeRetention,
    @InjectClock() private readonly clock: Clock,
    @InjectClient() private readonly binder: ObjectClient,
    @InjectClient(PROVISIONER) private readonly client: ObjectClient,
    @InjectRecorder(replicated.driver) private readonly recorder: EventRecorder,
    @InjectLister(resources.storageClasses) private readonly classes: Lister<StorageClass>,
    @InjectLister(resources.persistentVolumes) private readonly volumes: Lister<PersistentVolume>,
  ) {}

  /** Creates the ReplicatedVolume of a claim. */
  async reserve(claim: Claim): Promise<void> {
    const volume = this.wantedVolume(claim);
    if (volume === undefined || this.cache.get(objectKey(volume).name) !== undefined) return;
    const { mountOptions = [], allowedTopologies = [] } = this.classes.get('', storageClassOf(claim)) ?? {};
    let planned: ReplicatedVolume;
    try {
      checkSupported(claim);
      if (mountOptions.length + allowedTopologies.length > 0)
        throw new Error('mountOptions and allowedTopologies are not supported');
      const start = await this.chooseStart(claim);
      if (start === undefined) return;
      planned = newReplicatedVolume(volume, { claim: keyOf(claim), ...start });
    } catch (error) {
      const text = `failed to provision volume with StorageClass "${storageClassOf(claim)}": ${errorMessage(error)}`;
      return this.warn(claim, 'ProvisioningFailed', text);
    }
    await this.cache.write(planned);
  }

  /** Creates the PersistentVolume after `reserve`. Call it even if the claim has been deleted since, so that the volume is reclaimed. */
  async publish(claim: Claim): Promise<void> {
    const volume = this.wantedVolume(claim);
    if (volume === undefined || this.cache.get(objectKey(volume).name) === undefined) return;
    if (await ignoring(this.binder.create(resources.persistentVolumes, volume), 'AlreadyExists'))
      this.recorder.event(
        claim,
        'Normal',
        'ProvisioningSucceeded',
        `Successfully provisioned volume ${volume.metadata?.name}`,
      );
  }

  /** The claim shows its new capacity when the primary has raised the quota. */
  async expand(volume: ReplicatedVolume): Promise<void> {
    const { metadata, spec, status } = volume;
    const claim = this.cache.claimOf(volume);
    const storage = claim?.spec?.resources?.requests?.storage ?? '0';
    const bytes = storageBytes(storage);
    if (claim === undefined || bytes <= storageBytes(claim.status?.capacity?.storage)) return;
    if (bytes > spec.bytes) {
      const machines = this.cache.machines();
      const needed = reservedBytes({ bytes }) - reservedBytes(spec);
      const full = [spec.primary, ...spec.standbys].find(
        (node) => (machines.get(node)?.freeBytes ?? Infinity) < needed,
      );
      if (full === undefined) return this.cache.write(volume, { bytes });
      if (await this.retention.makeRoom([spec.primary, ...spec.standbys], needed, `the claim ${spec.claim}`)) return;
      const text = `the pool on ${full} cannot reserve another ${formatBytes(needed)}; enlarge it, or lower the request`;
      return this.warn(claim, 'VolumeResizeFailed', text);
    }
    const persistent = this.volumes.get('', metadata.name);
    if (persistent === undefined || status.copies[spec.primary]?.limitBytes !== spec.bytes) return;
    // A request that was lowered during the expansion does not shrink the volume, and quotas must count all of it.
    const capacity = { storage: bytes === spec.bytes ? storage : String(spec.bytes) };
    await this.binder.update(resources.persistentVolumes, { ...persistent, spec: { ...persistent.spec, capacity } });
    const resized = { ...claim, status: { ...claim.status, capacity, allocatedResources: capacity } };
    await this.binder.update(resources.persistentVolumeClaims, resized, { subresource: 'status' });
    this.recorder.event(claim, 'Normal', 'VolumeResizeSuccessful', 'Resize volume succeeded');
  }

  /** Applies the reclaim policy. Machines that are down delete their copies when they return. */
  async reclaim(persistent: Stored<PersistentVolume>): Promise<void> {
    const { metadata, spec, status } = persistent;
    if (spec?.csi?.driver !== replicated.driver || status?.phase === 'Bound') return;
    if (status?.phase === 'Released' && spec.persistentVolumeReclaimPolicy === 'Delete') {
      if (this.cache.list().some((other) => other.spec.source?.volume === metadata.name && !other.spec.isDeleted))
        return;
      if (metadata.deletionTimestamp === undefined) {
        const preconditions = { resourceVersion: metadata.resourceVersion };
        return this.binder.delete(resources.persistentVolumes, objectKey(persistent), { preconditions });
      }
      const volume = this.cache.get(metadata.name);
      if (volume !== undefined) await this.retention.begin(volume, persistent);
    }
    if (metadata.deletionTimestamp !== undefined)
      await removeFinalizer(this.binder, resources.persistentVolumes, persistent, replicated.finalizer, 'update');
  }

  /** Deleting a ReplicatedVolume deletes its data only once its PersistentVolume is gone. The object goes with its last copy. */
  async finalize(volume: ReplicatedVolume): Promise<void> {
    const { metadata, spec, status } = volume;
    if (this.volumes.get('', metadata.name) !== undefined) return;
    if (!spec.isDeleted) return metadata.deletionTimestamp ? this.cache.write(volume, { isDeleted: true }) : undefined;
    const machines = this.cache.machines();
    if (Object.keys(status.copies).some((node) => machines.has(node))) return;
    if (metadata.deletionTimestamp === undefined) await this.client.delete(replicatedVolumes, objectKey(volume));
    else await removeFinalizer(this.client, replicatedVolumes, volume, replicated.finalizer, 'update');
  }

  private warn(claim: Claim, reason: string, text: string): void {
    if (this.clock.monotonic() - (this.warnedAt.get(claim) ?? -Infinity) < REPEAT_MS) return;
    this.warnedAt.set(claim, this.clock.monotonic());
    this.recorder.event(claim, 'Warning', reason, text);
  }

  /** Undefined unless the claim waits for a replicated volume. A clone does not wait for its first pod, because its snapshot could expire meanwhile. */
  private wantedVolume(claim: Claim): DeepReadonly<PersistentVolume> | undefined {
    const { metadata, spec } = claim;
    const name = `pvc-${metadata.uid}`;
    const storageClass = this.classes.get('', storageClassOf(claim));
    if (storageClass?.provisioner !== replicated.driver || metadata.deletionTimestamp || this.volumes.get('', name))
      return undefined;
    if ((metadata.annotations?.[volumeAnnotations.storageProvisioner] ?? spec?.dataSourceRef) === undefined)
      return undefined;
    return newPersistentVolume(
      name,
      {
        accessModes: spec?.accessModes,
        capacity: { storage: spec?.resources?.requests?.storage ?? '0' },
        claimRef: referenceTo(claim),
        persistentVolumeReclaimPolicy: storageClass.reclaimPolicy,
        storageClassName: storageClass.metadata.name,
      },
      storageClass.parameters,
      ephemeralMark(claim),
    );
  }

  /**
   * Prefers the node that the scheduler has selected. If the volume is elsewhere, the scheduler chooses again.
   * @returns undefined while the data of deleted claims makes room
   * @throws
   */
  private async chooseStart(claim: Claim): Promise<Pick<VolumeSpec, 'primary' | 'source'> | undefined> {
    const bytes = storageBytes(claim.spec?.resources?.requests?.storage);
    const { source = {}, nodes } = this.sources.find(claim, bytes) ?? {};
    const usable = [...this.cache.machines(this.cache.podsOf(claim))]
      .filter(
        ([node, { isReady, isGivenUp, suitsPods }]) => isReady && !isGivenUp && (nodes?.includes(node) ?? suitsPods),
      )
      .sort(([, a], [, b]) => b.freeBytes - a.freeBytes);
    const where = nodes === undefined ? 'that the pod may run on' : 'that has the source';
    if (usable[0] === undefined) throw new Error(`no server ${where} has a working pool`);
    const needed = reservedBytes({ bytes });
    const roomy = usable.filter(([, { freeBytes }]) => freeBytes >= needed).map(([node]) => node);
    const primary =
      roomy.find((node) => node === claim.metadata.annotations?.[volumeAnnotations.selectedNode]) ?? roomy[0];
    if (primary !== undefined) return { primary, source };
    const candidates = usable.map(([node]) => node);
    if (await this.retention.makeRoomOnAny(candidates, needed, `the claim ${keyOf(claim)}`)) return undefined;
    throw new Error(
      `it needs ${formatBytes(needed)} for data and snapshots, and no server ${where} has more than ${formatBytes(Math.max(0, usable[0][1].freeBytes))} left in a pool with fewer than ${replicated.maxCopies} volumes; the setting replicatedVolumes enlarges the pools`,
    );
  }
}
