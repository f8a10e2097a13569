import { type PersistentVolumeClaim, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  InjectClient,
  type Lister,
  InjectLister,
  InjectWatches,
  Reconciler,
  type Watches,
  removeFinalizer,
} from '#controller';
import { type DeepReadonly, type Stored, formatKey, hasFinalizer, objectKey } from '#machinery';
import { isPodTerminal } from '#pods';
import { claimNameOf } from '#volumes';

const FINALIZER = 'kubernetes.io/pvc-protection';

/** Lets deleted PersistentVolumeClaims go once no scheduled pod uses them. */
@Reconciler({ for: resources.persistentVolumeClaims, name: 'pvc_protection' })
export class ClaimProtectionReconciler implements Reconciler<PersistentVolumeClaim> {
  constructor(
    @InjectClient('pvc-protection-controller') private readonly client: ObjectClient,
    @InjectLister(resources.pods) private readonly pods: Lister<Pod>,
    @InjectWatches() watches: Watches,
  ) {
    // Without the status, so that the end of a pod also wakes the claims of its ephemeral volumes.
    watches.mapped(resources.pods, ({ metadata, spec }) =>
      claimsOf({ metadata, spec }).map((name) => formatKey(metadata.namespace ?? '', name)),
    );
  }

  async reconcile(claim: Stored<PersistentVolumeClaim>): Promise<void> {
    const { namespace, name } = objectKey(claim);
    if (claim.metadata.deletionTimestamp === undefined || !hasFinalizer(claim, FINALIZER)) return;
    if (this.pods.list(namespace).some((pod) => uses(pod, name))) return;
    // A pod may have been scheduled that the cache does not have yet.
    const { items } = await this.client.list(resources.pods, { namespace });
    if (!items.some((pod) => uses(pod, name)))
      await removeFinalizer(this.client, resources.persistentVolumeClaims, claim, FINALIZER, 'update');
  }
}

/** Pods that are not scheduled do not count: nodes do not start pods with a deleted claim. */
function uses(pod: DeepReadonly<Pod>, claim: string): boolean {
  return (pod.spec?.nodeName ?? '') !== '' && claimsOf(pod).includes(claim);
}

/** Claims of ephemeral volumes are no longer needed when the pod has ended. */
function claimsOf(pod: DeepReadonly<Pod>): string[] {
  const hasEnded = isPodTerminal(pod);
  return (pod.spec?.volumes ?? []).flatMap((volume) => {
    const name = claimNameOf(pod, volume);
    return name === undefined || (volume.ephemeral !== undefined && hasEnded) ? [] : [name];
  });
}
