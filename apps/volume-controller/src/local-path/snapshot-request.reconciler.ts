import { type Node, type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  InjectClient,
  InjectClock,
  InjectLister,
  InjectWatches,
  type Lister,
  Reconciler,
  type Watches,
} from '#controller';
import { type Clock, formatTime, isConditionTrue, keyOf, objectKey, type Stored } from '#machinery';
import {
  boundVolumeOf,
  type ClaimSnapshotRequest,
  isKeptSnapshot,
  isReachableFrom,
  localSnapshots,
  type NodeSnapshotRequest,
  readClaimRequest,
  readNodeRequests,
  reportedSnapshots,
} from '#volumes';
import { isLocalVolume } from './local-volume';

type Claim = Stored<PersistentVolumeClaim>;

/**
 * Passes a claim's request for a snapshot on to the node of its volume, and the result back. A team's member may change claims, but no
 * Nodes. A request reaches only the volumes that are bound to claims of its namespace.
 */
@Reconciler({
  for: resources.persistentVolumeClaims,
  name: 'local_volume_snapshots',
  workers: 1,
  only: isWaiting,
})
export class SnapshotRequestReconciler implements Reconciler<PersistentVolumeClaim> {
  constructor(
    @InjectClient() private readonly binder: ObjectClient,
    @InjectClient('local-path-provisioner') private readonly provisioner: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectLister(resources.persistentVolumeClaims) private readonly claims: Lister<PersistentVolumeClaim>,
    @InjectLister(resources.persistentVolumes) private readonly volumes: Lister<PersistentVolume>,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.nodes, () => claims.list().filter(isWaiting).map(keyOf));
  }

  async reconcile(claim: Claim): Promise<void> {
    const request = readClaimRequest(claim);
    if (request === undefined || request.result !== undefined) return;
    const place = this.locate(claim, request);
    if ('error' in place) return this.respond(claim, { ...request, result: place });
    const { node, volumes } = place;
    const annotation = `${localSnapshots.nodeRequest}${volumes[0]}`;
    const id = `${claim.metadata.uid}/${request.name}`;
    const present = readNodeRequests(node).get(annotation);
    if (present?.id === id && present.result !== undefined) {
      await this.respond(claim, { ...request, result: present.result });
      const metadata = { annotations: { [annotation]: null } };
      await this.provisioner.patch(resources.nodes, objectKey(node), 'merge', { metadata });
      return;
    }
    // An unfinished snapshot of an earlier release gives way, but a step of a rollback does not.
    const isFree = present === undefined || present.action === 'take' || present.result !== undefined;
    if (present?.id !== id && isFree) {
      const expiresAt = formatTime(this.clock.now() + localSnapshots.limitMs);
      const flags = { isRetry: request.isRetry === true, onlyIfSmall: request.onlyIfSmall === true };
      const passed: NodeSnapshotRequest = { id, action: 'take', name: request.name, volumes, expiresAt, ...flags };
      const { resourceVersion } = node.metadata;
      const metadata = { resourceVersion, annotations: { [annotation]: JSON.stringify(passed) } };
      await this.provisioner.patch(resources.nodes, objectKey(node), 'merge', { metadata });
    }
    if (request.isAccepted !== true) await this.respond(claim, { ...request, isAccepted: true });
  }

  private locate(
    { metadata }: Claim,
    request: ClaimSnapshotRequest,
  ): { readonly node: Stored<Node>; readonly volumes: string[] } | { readonly error: string } {
    if (isKeptSnapshot(request)) return { error: `the name ${request.name} is reserved` };
    const volumes: Stored<PersistentVolume>[] = [];
    for (const name of new Set([metadata.name, ...request.others])) {
      const claim = this.claims.get(metadata.namespace ?? '', name);
      const volume = boundVolumeOf(claim, (one) => this.volumes.get('', one));
      if (volume === undefined || !isLocalVolume(volume))
        return { error: `the claim ${name} is not bound to a volume of local-path` };
      volumes.push(volume);
    }
    const node = this.nodes.list().find((one) => volumes.every((volume) => isReachableFrom(volume, one)));
    if (node === undefined) return { error: 'no machine of the cluster has it; see nestor status' };
    const { name } = node.metadata;
    if (!isConditionTrue(node.status, 'Ready')) return { error: `its machine ${name} is not ready; see nestor status` };
    if (reportedSnapshots(node) === undefined)
      return { error: `its machine ${name} runs a version of Nestor without snapshots; upgrade it` };
    return { node, volumes: volumes.map((volume) => volume.metadata.name) };
  }

  private async respond(claim: Claim, response: ClaimSnapshotRequest): Promise<void> {
    const annotations = { ...claim.metadata.annotations, [localSnapshots.claimRequest]: JSON.stringify(response) };
    await this.binder.update(resources.persistentVolumeClaims, {
      ...claim,
      metadata: { ...claim.metadata, annotations },
    });
  }
}

function isWaiting(claim: Claim): boolean {
  if (claim.metadata.annotations?.[localSnapshots.claimRequest] === undefined) return false;
  return readClaimRequest(claim)?.result === undefined;
}
