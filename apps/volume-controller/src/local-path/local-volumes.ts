import { Injectable } from '@nestjs/common';
import { type Node, type PersistentVolume, resources, type StorageClass } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  InjectClient,
  InjectConfig,
  type Lister,
  InjectLister,
  InjectRecorder,
  removeFinalizer,
} from '#controller';
import { type DeepReadonly, errorMessage, ignoring } from '#machinery';
import { isReachableFrom, localPath, type RemovalState, requestAnnotation, volumeAnnotations } from '#volumes';
import { type VolumeControllerConfig } from '../config';
import { type ClaimView, type VolumeView } from '../volume-binder';
import { formerClaimOf, localVolume } from './local-volume';

/**
 * Creates and deletes the volumes of the StorageClass `local-path`. The node agent creates a directory when a pod uses it for the first time, and
 * removes it when an annotation of the Node says so.
 */
@Injectable()
export class LocalVolumes {
  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectClient('local-path-provisioner') private readonly provisioner: ObjectClient,
    @InjectRecorder(localPath.provisioner) private readonly recorder: EventRecorder,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectConfig() private readonly config: VolumeControllerConfig,
  ) {}

  async provision(claim: ClaimView, storageClass: DeepReadonly<StorageClass>): Promise<void> {
    if (claim.metadata?.deletionTimestamp !== undefined) return;
    let volume: PersistentVolume;
    try {
      volume = localVolume(claim, storageClass, this.selectedNode(claim));
    } catch (error) {
      const cause = errorMessage(error);
      const text = `failed to provision volume with StorageClass "${storageClass.metadata?.name}": ${cause}`;
      this.recorder.event(claim, 'Warning', 'ProvisioningFailed', text);
      return this.reschedule(claim);
    }
    if ((await ignoring(this.client.create(resources.persistentVolumes, volume), 'AlreadyExists')) === undefined)
      return;
    const text = `Successfully provisioned volume ${volume.metadata?.name}`;
    this.recorder.event(claim, 'Normal', 'ProvisioningSucceeded', text);
  }

  private selectedNode({ metadata }: ClaimView): DeepReadonly<Node> {
    const name = metadata?.annotations?.[volumeAnnotations.selectedNode];
    if (name === undefined)
      throw new Error('no node was specified; the class needs volumeBindingMode: WaitForFirstConsumer');
    const node = this.nodes.get('', name);
    if (node === undefined) throw new Error(`node "${name}" not found`);
    return node;
  }

  /** Tells the scheduler to choose a node again. */
  private async reschedule(claim: ClaimView): Promise<void> {
    const { [volumeAnnotations.selectedNode]: node, ...annotations } = claim.metadata?.annotations ?? {};
    if (node === undefined) return;
    const next = { ...claim, metadata: { ...claim.metadata, annotations } };
    await this.client.update(resources.persistentVolumeClaims, next);
  }

  /**
   * Takes one step: requests that the node removes or retains the directory, or deletes the volume when the node has done so. The directory of a node that
   * has left the cluster stays.
   */
  async delete(volume: VolumeView): Promise<void> {
    const name = volume.metadata?.name ?? '';
    const annotation = `${localPath.removal}${name}`;
    const node = this.nodes.list().find((candidate) => isReachableFrom(volume, candidate));
    const state = node?.metadata?.annotations?.[annotation] as RemovalState | undefined;
    if (node !== undefined && state !== 'done') {
      const isRetained = this.config.retentionMs && !volume.metadata?.annotations?.[volumeAnnotations.ephemeral];
      const retention = isRetained
        ? { [requestAnnotation('retain', name)]: JSON.stringify(formerClaimOf(volume)) }
        : {};
      if (state === undefined) await this.annotate(node, { [annotation]: 'requested', ...retention });
      return;
    }
    await this.deleteObject(volume);
    if (node !== undefined) await this.endRemoval(node, name);
  }

  /** Removes the response of the node if the volume is gone. It is left if the controller stopped before it could do so. */
  async forget(name: string): Promise<void> {
    const annotation = `${localPath.removal}${name}`;
    for (const node of this.nodes.list()) {
      if (node.metadata.annotations?.[annotation] !== undefined) await this.endRemoval(node, name);
    }
  }

  removeFinalizer(volume: VolumeView): Promise<VolumeView> {
    return removeFinalizer(this.client, resources.persistentVolumes, volume, localPath.finalizer, 'update');
  }

  private async deleteObject(volume: VolumeView): Promise<void> {
    const { name = '', uid, deletionTimestamp } = volume.metadata ?? {};
    if (deletionTimestamp === undefined) {
      await this.client.delete(resources.persistentVolumes, { namespace: '', name }, { preconditions: { uid } });
    }
    const current = await ignoring(this.client.get(resources.persistentVolumes, { namespace: '', name }), 'NotFound');
    if (current !== undefined && current.metadata?.uid === uid)
      await ignoring(this.removeFinalizer(current), 'NotFound');
  }

  private endRemoval(node: DeepReadonly<Node>, name: string): Promise<void> {
    return this.annotate(node, { [localPath.removal + name]: null, [requestAnnotation('retain', name)]: null });
  }

  private async annotate(node: DeepReadonly<Node>, annotations: Record<string, string | null>): Promise<void> {
    const key = { namespace: '', name: node.metadata?.name ?? '' };
    await this.provisioner.patch(resources.nodes, key, 'merge', { metadata: { annotations } });
  }
}
