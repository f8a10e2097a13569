import { Injectable } from '@nestjs/common';
import { type ObjectClient } from '#client';
import { addFinalizer, deepEqualSemantic, InjectClient, InjectClock, removeFinalizer } from '#controller';
import { type Clock, formatTime } from '#machinery';
import {
  parseSnapshot,
  snapshotApi,
  type VolumeSnapshotContent,
  volumeSnapshotContents,
  whyNoSnapshot,
} from '#volumes/replicated';
import { SnapshotBinder } from './snapshot-binder';
import { type Content, findNamed, handleOf, isBound, SnapshotCache } from './snapshot-cache';
import { PROVISIONER, VolumeCache } from './volume-cache';

/** Takes and deletes the named snapshots of this driver's VolumeSnapshotContents, as the sidecar of a CSI driver does. */
@Injectable()
export class SnapshotTaker {
  constructor(
    private readonly cache: SnapshotCache,
    private readonly volumes: VolumeCache,
    private readonly binder: SnapshotBinder,
    @InjectClock() private readonly clock: Clock,
    @InjectClient(PROVISIONER) private readonly client: ObjectClient,
  ) {}

  async sync(content: Content): Promise<void> {
    if (content.metadata.deletionTimestamp && (await this.finalize(content))) return;
    const latest = content.metadata.deletionTimestamp
      ? content
      : await addFinalizer(this.client, volumeSnapshotContents, content, snapshotApi.contentFinalizer);
    const status = await this.take(content);
    if (!deepEqualSemantic(status, content.status))
      await this.client.update(volumeSnapshotContents, { ...latest, status }, { subresource: 'status' });
  }

  /** Asks the primary for the snapshot, if that has not happened. @returns the content's status */
  private async take(content: Content): Promise<VolumeSnapshotContent['status']> {
    const { spec, status } = content;
    const { volume: volumeName, name } = handleOf(content);
    const volume = this.volumes.get(volumeName);
    const subvolume = volume && findNamed(volume, name);
    const pending = (message?: string): VolumeSnapshotContent['status'] => {
      if (message === status?.error?.message) return { ...status, readyToUse: false };
      const error = message === undefined ? undefined : { message, time: formatTime(this.clock.now()) };
      return { ...status, readyToUse: false, error };
    };
    if (volume === undefined || volume.spec.isDeleted) return pending(`the volume ${volumeName} does not exist`);
    if (subvolume !== undefined) {
      const creationTime = parseSnapshot(subvolume).time * 1e6;
      const first = { snapshotHandle: `${volumeName}/${name}`, creationTime, restoreSize: volume.spec.bytes };
      return { ...first, ...status, readyToUse: true, error: undefined };
    }
    // A second request would get the data of a later time.
    if (status?.snapshotHandle ?? spec.source.snapshotHandle) return pending(`no server has the snapshot ${name}`);
    if (!spec.volumeSnapshotRef.uid) return pending('volumeSnapshotRef has no uid');
    const { requests = [], deletedAt } = volume.spec;
    if (requests.includes(name)) return pending();
    const refusal = deletedAt ? 'its claim is deleted' : whyNoSnapshot(volume, name);
    if (refusal !== undefined) return pending(`cannot take a snapshot of the volume: ${refusal}`);
    await this.volumes.write(volume, { requests: [...requests, name] });
    return pending();
  }

  /** Applies the deletion policy. @returns false while the VolumeSnapshot needs the content */
  private async finalize(content: Content): Promise<boolean> {
    const { volumeSnapshotRef, deletionPolicy } = content.spec;
    const named = this.cache.snapshot(volumeSnapshotRef.namespace, volumeSnapshotRef.name);
    const snapshot = named && isBound(content, named) ? named : undefined;
    if (snapshot && (!snapshot.metadata.deletionTimestamp || this.binder.isBeingRestored(snapshot))) return false;
    const { volume: volumeName, name } = handleOf(content);
    const volume = this.volumes.get(volumeName);
    if (this.volumes.isMalformed(volumeName)) return true;
    if (deletionPolicy === 'Delete' && volume !== undefined && !volume.spec.isDeleted) {
      const { requests = [], discarded = [] } = volume.spec;
      if (findNamed(volume, name)) await this.volumes.write(volume, { discarded: [...discarded, name] });
      // The primary may have taken it without having reported it yet, and would then keep it for ever.
      else if (requests.includes(name) || volume.spec.awaitsPrimary) return true;
    }
    // First, because the content is what shows that the snapshot belongs to this driver.
    if (snapshot !== undefined) await this.binder.removeFinalizers(snapshot);
    await removeFinalizer(this.client, volumeSnapshotContents, content, snapshotApi.contentFinalizer);
    return true;
  }
}
