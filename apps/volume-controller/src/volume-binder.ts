import { Injectable } from '@nestjs/common';
import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Informer, deepEqualSemantic, InjectClient, InjectInformer } from '#controller';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { volumeAnnotations, volumeBoundTo } from '#volumes';

export type ClaimView = DeepReadonly<PersistentVolumeClaim>;
export type VolumeView = DeepReadonly<PersistentVolume>;

/**
 * Writes bindings and phases, and only what has changed. All updates are conditional on the resourceVersion, so that a decision on an outdated
 * cache ends in a conflict.
 */
@Injectable()
export class VolumeBinder {
  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectInformer(resources.persistentVolumes) private readonly volumes: Informer<PersistentVolume>,
    @InjectInformer(resources.persistentVolumeClaims) private readonly claims: Informer<PersistentVolumeClaim>,
  ) {}

  /**
   * Binds a volume and a claim to each other. The volume comes first: after a crash between the writes, it is found again as the one that belongs to
   * the claim. Resolves when the caches show the binding, so that the volume is not chosen for another claim.
   */
  async bind(volume: VolumeView, claim: ClaimView): Promise<void> {
    const bound = volumeBoundTo(volume, claim);
    const saved = bound === volume ? volume : await this.client.update(resources.persistentVolumes, bound);
    const final = await this.setVolumePhase(saved, 'Bound');
    const named = await this.nameVolume(claim, final.metadata?.name ?? '');
    const done = await this.setClaimPhase(named, 'Bound', final);
    await Promise.all([this.volumes.waitFor(revisionOf(final)), this.claims.waitFor(revisionOf(done))]);
  }

  /** Makes a volume available again. One that a user has reserved stays reserved for its claim. */
  async unbind(volume: VolumeView): Promise<void> {
    const { [volumeAnnotations.boundByController]: isOurs, ...annotations } = volume.metadata?.annotations ?? {};
    const { claimRef, ...spec } = volume.spec ?? {};
    const { uid: _uid, ...reservation } = claimRef ?? {};
    const free =
      isOurs === undefined
        ? { ...volume, spec: { ...spec, claimRef: reservation } }
        : { ...volume, metadata: { ...volume.metadata, annotations }, spec };
    await this.setVolumePhase(await this.client.update(resources.persistentVolumes, free), 'Available');
  }

  async setVolumePhase(volume: VolumeView, phase: string, message?: string): Promise<VolumeView> {
    if (volume.status?.phase === phase) return volume;
    const { message: _message, ...status } = volume.status ?? {};
    const next = { ...volume, status: { ...status, phase, ...(message === undefined ? {} : { message }) } };
    return this.client.update(resources.persistentVolumes, next, { subresource: 'status' });
  }

  /** @param volume the volume that the claim is bound to, which determines its capacity and access modes */
  async setClaimPhase(claim: ClaimView, phase: string, volume?: VolumeView): Promise<ClaimView> {
    const status = claimStatus(claim, phase, volume);
    if (deepEqualSemantic(status, claim.status)) return claim;
    return this.client.update(resources.persistentVolumeClaims, { ...claim, status }, { subresource: 'status' });
  }

  private async nameVolume(claim: ClaimView, volumeName: string): Promise<ClaimView> {
    const { bindCompleted, boundByController } = volumeAnnotations;
    const isNamed = claim.spec?.volumeName === volumeName;
    const known = claim.metadata?.annotations;
    if (isNamed && known?.[bindCompleted] !== undefined) return claim;
    const annotations = { ...known, [bindCompleted]: 'yes', ...(isNamed ? {} : { [boundByController]: 'yes' }) };
    return this.client.update(resources.persistentVolumeClaims, {
      ...claim,
      metadata: { ...claim.metadata, annotations },
      spec: { ...claim.spec, volumeName },
    });
  }
}

function claimStatus(claim: ClaimView, phase: string, volume: VolumeView | undefined): ClaimView['status'] {
  const { accessModes: _modes, capacity, currentVolumeAttributesClassName: attributes, ...rest } = claim.status ?? {};
  if (volume === undefined) return { ...rest, phase };
  // The size of a bound claim can differ from the size of its volume while the volume is resized.
  const isNew = claim.status?.phase !== phase;
  const attributesClass = isNew ? volume.spec?.volumeAttributesClassName : attributes;
  return {
    ...rest,
    phase,
    accessModes: volume.spec?.accessModes,
    capacity: isNew ? volume.spec?.capacity : capacity,
    ...(attributesClass === undefined ? {} : { currentVolumeAttributesClassName: attributesClass }),
  };
}

function revisionOf({ metadata }: DeepReadonly<KubernetesObject>): number {
  return Number(metadata?.resourceVersion ?? 0);
}
