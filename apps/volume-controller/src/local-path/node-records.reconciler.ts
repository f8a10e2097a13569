import { type Node, type PersistentVolume, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  InjectClient,
  InjectClock,
  InjectConfig,
  InjectLister,
  InjectWatches,
  type Lister,
  Reconciler,
  type ReconcileResult,
  type Watches,
} from '#controller';
import { type Clock, ignoring, keyOf, objectKey, type Stored } from '#machinery';
import { isReachableFrom, localPath, reportedRecords, requestAnnotation } from '#volumes';
import { type VolumeControllerConfig } from '../config';
import { formerClaimOf, isLocalVolume } from './local-volume';

/**
 * Reconciles the local volumes that a Node lists in its annotation with the PersistentVolumes. It tells the node agent which PVCs were
 * deleted and which retained data has expired, and sets the annotation `localPath.used` on each listed PersistentVolume.
 */
@Reconciler({
  for: resources.nodes,
  name: 'local_volume_records',
  workers: 1,
  only: ({ metadata }) => metadata.annotations?.[localPath.records] !== undefined,
})
export class NodeRecordsReconciler implements Reconciler<Node> {
  constructor(
    @InjectClient('local-path-provisioner') private readonly client: ObjectClient,
    @InjectConfig() private readonly config: VolumeControllerConfig,
    @InjectClock() private readonly clock: Clock,
    @InjectLister(resources.persistentVolumes) private readonly volumes: Lister<PersistentVolume>,
    @InjectLister(resources.nodes) nodes: Lister<Node>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.persistentVolumes, (volume) => {
      const holders = isReleased(volume) ? nodes.list().filter((node) => isReachableFrom(volume, node)) : [];
      return holders.map(keyOf);
    });
  }

  async reconcile(node: Stored<Node>): Promise<ReconcileResult | void> {
    const requests = new Map<string, string>();
    let nextMs = Infinity;
    for (const [name, { formerClaims = [], deletedAt }] of Object.entries(reportedRecords(node))) {
      const volume = this.volumes.get('', name);
      const claim = volume && isReleased(volume) ? formerClaimOf(volume) : undefined;
      if (claim !== undefined && !formerClaims.includes(claim.uid))
        requests.set(requestAnnotation('release', name), JSON.stringify(claim));
      if (deletedAt === undefined) continue;
      const remainingMs = Date.parse(deletedAt) + (this.config.retentionMs ?? 0) - this.clock.now();
      if (remainingMs > 0) nextMs = Math.min(nextMs, remainingMs);
      else requests.set(requestAnnotation('expire', name), deletedAt);
    }
    if ([...requests].some(([name, value]) => node.metadata.annotations?.[name] !== value)) {
      const metadata = { annotations: Object.fromEntries(requests) };
      await this.client.patch(resources.nodes, objectKey(node), 'merge', { metadata });
    }
    await this.markUsedVolumes(node);
    // Timers overflow after 24 days.
    if (nextMs < Infinity) return { requeueAfterMs: Math.min(nextMs, 3_600_000) };
  }

  /** Records the use on the PersistentVolume, because the node's own record is on its disk, and is lost if the machine is reinstalled. */
  private async markUsedVolumes(node: Stored<Node>): Promise<void> {
    for (const name of Object.keys(reportedRecords(node))) {
      const volume = this.volumes.get('', name);
      if (volume === undefined || !isLocalVolume(volume) || !isReachableFrom(volume, node)) continue;
      if (volume.metadata.annotations?.[localPath.used] !== undefined) continue;
      const metadata = { annotations: { [localPath.used]: 'true' } };
      await ignoring(
        this.client.patch(resources.persistentVolumes, objectKey(volume), 'merge', { metadata }),
        'NotFound',
      );
    }
  }
}

function isReleased(volume: Stored<PersistentVolume>): boolean {
  return isLocalVolume(volume) && volume.status?.phase === 'Released' && Boolean(volume.spec?.claimRef?.uid);
}
