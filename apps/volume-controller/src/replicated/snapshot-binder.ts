import { Injectable } from '@nestjs/common';
import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  addFinalizer,
  deepEqualSemantic,
  type EventRecorder,
  InjectClient,
  InjectClock,
  InjectLister,
  InjectRecorder,
  type Lister,
  removeFinalizer,
} from '#controller';
import {
  type Clock,
  formatQuantity,
  formatTime,
  ignoring,
  keyOf,
  objectKey,
  parseQuantity,
  type Stored,
} from '#machinery';
import { boundVolumeOf } from '#volumes';
import {
  replicated,
  snapshotApi,
  type VolumeSnapshot,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '#volumes/replicated';
import { type Content, contentNameOf, isBound, type Snapshot, SnapshotCache } from './snapshot-cache';
import { PROVISIONER, VolumeCache } from './volume-cache';

type Claim = Stored<PersistentVolumeClaim>;

const OWN_CLASS = { name: 'replicated', labels: { 'app.kubernetes.io/managed-by': 'nestor' } };
const { defaultClassAnnotation, claimFinalizer, sourceFinalizer, boundFinalizer } = snapshotApi;

/**
 * Gives the VolumeSnapshots of replicated volumes their contents, and shows the state of those. Upstream's snapshot-controller does the same
 * if it is installed. Both choose the same names and values, and each write is conditional, so it does not matter which one is first.
 */
@Injectable()
export class SnapshotBinder {
  /** By UID. Upstream's controller has other words for the same failure, so writing one twice would make the two take turns for ever. */
  private readonly reported = new Map<string, string>();

  constructor(
    private readonly cache: SnapshotCache,
    private readonly volumes: VolumeCache,
    @InjectClock() private readonly clock: Clock,
    @InjectClient() private readonly binder: ObjectClient,
    @InjectClient(PROVISIONER) private readonly client: ObjectClient,
    @InjectRecorder(replicated.driver) private readonly recorder: EventRecorder,
    @InjectLister(resources.persistentVolumes) private readonly persistentVolumes: Lister<PersistentVolume>,
    @InjectLister(resources.persistentVolumeClaims) private readonly claims: Lister<PersistentVolumeClaim>,
  ) {}

  /** Nestor's class is the default only while the driver has no other default, and nobody has set its annotation to `false`. */
  async provideClass(): Promise<void> {
    const own = this.cache.classes().find(({ metadata }) => metadata.name === OWN_CLASS.name);
    const wanted = this.defaultClasses().some((name) => name !== OWN_CLASS.name) ? undefined : 'true';
    if (own === undefined) {
      const metadata = { ...OWN_CLASS, ...(wanted && { annotations: { [defaultClassAnnotation]: wanted } }) };
      const created = { metadata, driver: replicated.driver, deletionPolicy: 'Delete' } as const;
      await ignoring(this.client.create(volumeSnapshotClasses, created), 'AlreadyExists');
      return;
    }
    const { labels, annotations, resourceVersion } = own.metadata;
    const current = annotations?.[defaultClassAnnotation];
    if (labels?.['app.kubernetes.io/managed-by'] !== 'nestor' || current === wanted || current === 'false') return;
    const metadata = { resourceVersion, annotations: { [defaultClassAnnotation]: wanted ?? null } };
    await this.client.patch(volumeSnapshotClasses, objectKey(own), 'merge', { metadata });
  }

  /** Does nothing for the snapshots of other drivers. */
  async sync(snapshot: Snapshot): Promise<void> {
    const content = this.cache.contentOf(snapshot);
    if (!this.isOwn(snapshot, content)) return;
    if (snapshot.metadata.deletionTimestamp)
      return this.finalize(snapshot, content && isBound(content, snapshot) ? content : undefined);
    if (content !== undefined) return this.bind(snapshot, content);
    // A new content would have the data of a later time.
    if (snapshot.spec.source.volumeSnapshotContentName ?? snapshot.status?.boundVolumeSnapshotContentName)
      return this.fail(snapshot, 'SnapshotContentMissing', 'VolumeSnapshotContent is missing');
    await this.createContent(snapshot);
  }

  /** The claims of replicated volumes that cannot be deleted because of a snapshot. */
  protectedClaims(): Claim[] {
    return this.claims
      .list()
      .filter(
        ({ metadata, spec }) =>
          metadata.finalizers?.includes(claimFinalizer) &&
          this.persistentVolumes.get('', spec?.volumeName ?? '')?.spec?.csi?.driver === replicated.driver,
      );
  }

  /** Lets a claim go once no snapshot waits for it. */
  async release(claim: Claim): Promise<void> {
    const isWaiting = ({ metadata, spec, status }: Snapshot): boolean =>
      spec.source.persistentVolumeClaimName === claim.metadata.name &&
      !metadata.deletionTimestamp &&
      status?.creationTime === undefined;
    if (!this.cache.snapshots(claim.metadata.namespace).some(isWaiting))
      await removeFinalizer(this.binder, resources.persistentVolumeClaims, claim, claimFinalizer, 'update');
  }

  /** Whether a claim waits for the data of the snapshot. */
  isBeingRestored({ metadata: { namespace, name } }: Snapshot): boolean {
    return this.volumes.unboundClaims().some(({ metadata, spec }) => {
      const source = spec?.dataSourceRef;
      return metadata.namespace === namespace && source?.kind === volumeSnapshots.kind && source.name === name;
    });
  }

  /** The last step in the deletion of a VolumeSnapshot. */
  async removeFinalizers(snapshot: Snapshot): Promise<void> {
    const unprotected = await removeFinalizer(this.client, volumeSnapshots, snapshot, sourceFinalizer);
    await removeFinalizer(this.client, volumeSnapshots, unprotected, boundFinalizer);
  }

  forget(uid: string): void {
    this.reported.delete(uid);
  }

  private defaultClasses(): string[] {
    return this.cache
      .classes()
      .filter(
        (one) => one.driver === replicated.driver && one.metadata.annotations?.[defaultClassAnnotation] === 'true',
      )
      .map(({ metadata }) => metadata.name);
  }

  private isOwn(snapshot: Snapshot, content: Content | undefined): boolean {
    const named = this.cache.classes().find(({ metadata }) => metadata.name === snapshot.spec.volumeSnapshotClassName);
    return (content?.spec.driver ?? named?.driver ?? this.sourceOf(snapshot)?.driver) === replicated.driver;
  }

  private sourceOf({ metadata, spec }: Snapshot): { claim: Claim; driver: string; volumeHandle: string } | undefined {
    const claim = this.claims.get(metadata.namespace ?? '', spec.source.persistentVolumeClaimName ?? '');
    const csi = boundVolumeOf(claim, (name) => this.persistentVolumes.get('', name))?.spec?.csi;
    if (claim?.status?.phase !== 'Bound' || csi === undefined) return undefined;
    return { claim, driver: csi.driver, volumeHandle: csi.volumeHandle };
  }

  private async createContent(snapshot: Snapshot): Promise<void> {
    const { persistentVolumeClaimName: claimName } = snapshot.spec.source;
    const className = snapshot.spec.volumeSnapshotClassName;
    if (className === undefined) return this.setDefaultClass(snapshot);
    const snapshotClass = this.cache.classes().find(({ metadata }) => metadata.name === className);
    if (snapshotClass === undefined)
      return this.fail(snapshot, 'GetSnapshotClassFailed', `the VolumeSnapshotClass ${className} does not exist`);
    const source = this.sourceOf(snapshot);
    const refuse = (why: string): Promise<void> =>
      this.fail(snapshot, 'SnapshotContentCreationFailed', `the claim ${claimName} ${why}`);
    if (source?.driver !== replicated.driver) return refuse('does not exist, or is not bound to a replicated volume');
    const { claim, driver, volumeHandle } = source;
    if (claim.metadata.deletionTimestamp && !claim.metadata.finalizers?.includes(claimFinalizer))
      return refuse('is being deleted');
    await addFinalizer(this.binder, resources.persistentVolumeClaims, claim, claimFinalizer, 'update');
    await addFinalizer(this.client, volumeSnapshots, snapshot, sourceFinalizer);
    const { apiVersion, kind, metadata } = snapshot;
    const spec = {
      driver,
      deletionPolicy: snapshotClass.deletionPolicy,
      source: { volumeHandle },
      sourceVolumeMode: 'Filesystem',
      volumeSnapshotClassName: className,
      volumeSnapshotRef: { apiVersion, kind, ...objectKey(snapshot), uid: metadata.uid },
    };
    const content = { metadata: { name: contentNameOf(snapshot), finalizers: [snapshotApi.contentFinalizer] }, spec };
    if (await ignoring(this.client.create(volumeSnapshotContents, content), 'AlreadyExists'))
      this.recorder.event(snapshot, 'Normal', 'CreatingSnapshot', `Waiting for the snapshot ${keyOf(snapshot)}`);
  }

  private async setDefaultClass(snapshot: Snapshot): Promise<void> {
    const defaults = this.defaultClasses();
    if (defaults.length !== 1) {
      const text = `${replicated.driver} has ${defaults.length} default VolumeSnapshotClasses; set volumeSnapshotClassName`;
      return this.fail(snapshot, 'SetDefaultSnapshotClassFailed', text);
    }
    const spec = { ...snapshot.spec, volumeSnapshotClassName: defaults[0] };
    await this.client.update(volumeSnapshots, { ...snapshot, spec });
  }

  private async bind(snapshot: Snapshot, content: Content): Promise<void> {
    const reference = { ...content.spec.volumeSnapshotRef };
    reference.uid ||= snapshot.metadata.uid;
    const bound = { ...content, spec: { ...content.spec, volumeSnapshotRef: reference } };
    if (!isBound(bound, snapshot)) {
      const text = `the VolumeSnapshotContent ${content.metadata.name} is bound to a different snapshot`;
      return this.fail(snapshot, 'SnapshotContentMisbound', text);
    }
    if (!isBound(content, snapshot)) {
      await this.client.update(volumeSnapshotContents, bound);
      return;
    }
    let latest = await addFinalizer<VolumeSnapshot>(this.client, volumeSnapshots, snapshot, sourceFinalizer);
    if (content.spec.deletionPolicy === 'Delete')
      latest = await addFinalizer<VolumeSnapshot>(this.client, volumeSnapshots, latest, boundFinalizer);
    const { readyToUse = false, error, creationTime, restoreSize } = content.status ?? {};
    const old = snapshot.status ?? {};
    const status: VolumeSnapshot['status'] = {
      ...(creationTime !== undefined && { creationTime: formatTime(Number(creationTime) / 1e6) }),
      ...(restoreSize !== undefined && { restoreSize: formatBinary(restoreSize) }),
      ...old,
      boundVolumeSnapshotContentName: content.metadata.name,
      readyToUse,
      error,
    };
    this.forget(snapshot.metadata.uid);
    if (deepEqualSemantic(status, old)) return;
    await this.client.update(volumeSnapshots, { ...latest, status }, { subresource: 'status' });
    if (error?.message) this.recorder.event(snapshot, 'Warning', 'SnapshotCreationFailed', error.message);
    if (status.creationTime !== old.creationTime)
      this.recorder.event(snapshot, 'Normal', 'SnapshotCreated', `Snapshot ${keyOf(snapshot)} was taken`);
    if (readyToUse && !old.readyToUse)
      this.recorder.event(snapshot, 'Normal', 'SnapshotReady', `Snapshot ${keyOf(snapshot)} is ready to use`);
  }

  /** With the policy `Delete`, the finalizers stay until `SnapshotTaker` has discarded the data. */
  private async finalize(snapshot: Snapshot, content: Content | undefined): Promise<void> {
    const { uid } = snapshot.metadata;
    if (content !== undefined && this.isBeingRestored(snapshot)) {
      const text = 'Snapshot is being used to restore a PVC';
      if (this.reported.get(uid) !== text) this.recorder.event(snapshot, 'Warning', 'SnapshotDeletePending', text);
      return void this.reported.set(uid, text);
    }
    if (content?.spec.deletionPolicy === 'Delete') {
      const preconditions = { resourceVersion: content.metadata.resourceVersion };
      if (!content.metadata.deletionTimestamp)
        await this.client.delete(volumeSnapshotContents, objectKey(content), { preconditions });
      return;
    }
    // The cache may lack a content that has just been created.
    const key = { namespace: '', name: contentNameOf(snapshot) };
    const latest = content ?? (await ignoring(this.client.get(volumeSnapshotContents, key), 'NotFound'));
    if (latest?.spec.deletionPolicy !== 'Delete' || !isBound(latest as Content, snapshot))
      await this.removeFinalizers(snapshot);
  }

  private async fail(snapshot: Snapshot, reason: string, message: string): Promise<void> {
    if (this.reported.get(snapshot.metadata.uid) === message || snapshot.status?.error?.message === message) return;
    const status = { ...snapshot.status, readyToUse: false, error: { message, time: formatTime(this.clock.now()) } };
    await this.client.update(volumeSnapshots, { ...snapshot, status }, { subresource: 'status' });
    this.reported.set(snapshot.metadata.uid, message);
    this.recorder.event(snapshot, 'Warning', reason, message);
  }
}

function formatBinary(bytes: number): string {
  return formatQuantity({ nanos: parseQuantity(String(bytes)).nanos, format: 'BinarySI' });
}
