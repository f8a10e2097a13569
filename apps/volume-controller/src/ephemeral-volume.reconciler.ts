import { type PersistentVolumeClaim, type Pod, resources } from '#api';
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
import { type Stored, errorMessage, formatKey, hasReason, keyOf, objectKey } from '#machinery';
import { claimNameOf, isClaimOf } from '#volumes';

/** The index of pods by the claims of their ephemeral volumes. */
const BY_CLAIM = 'ephemeral-claim';

/** Creates the claims of generic ephemeral volumes (KEP-1698). The pod owns them, so the garbage collector deletes them. The volumes of a pod do not change. */
@Reconciler({
  for: resources.pods,
  only: (pod) => claimsOf(pod).length > 0,
  updates: () => false,
  name: 'ephemeral_volume',
})
export class EphemeralVolumeReconciler implements Reconciler<Pod> {
  constructor(
    @InjectClient('ephemeral-volume-controller') private readonly client: ObjectClient,
    @InjectRecorder('ephemeral_volume') private readonly recorder: EventRecorder,
    @InjectInformer(resources.pods) private readonly pods: Informer<Pod>,
    @InjectLister(resources.persistentVolumeClaims) private readonly claims: Lister<PersistentVolumeClaim>,
    @InjectWatches() watches: Watches,
  ) {
    this.pods.addIndex(BY_CLAIM, claimsOf);
    // Replaces deleted claims.
    const usersOf = (claim: Stored<PersistentVolumeClaim>): string[] =>
      this.pods.lister.byIndex(BY_CLAIM, keyOf(claim)).map(keyOf);
    watches.mapped(resources.persistentVolumeClaims, usersOf, () => false);
  }

  async reconcile(pod: Stored<Pod>): Promise<void> {
    const { namespace, name } = objectKey(pod);
    if (pod.metadata.deletionTimestamp !== undefined) return;
    for (const volume of pod.spec?.volumes ?? []) {
      const claimName = claimNameOf(pod, volume) ?? '';
      if (volume.ephemeral === undefined) continue;
      const existing = this.claims.get(namespace, claimName);
      if (existing === undefined) await this.create(pod, volume.name, claimFor(pod, claimName, volume.ephemeral));
      else if (!isClaimOf(existing, pod)) {
        const text = `PVC ${namespace}/${claimName} was not created for pod ${namespace}/${name} (pod is not owner)`;
        this.report(pod, volume.name, text);
      }
    }
  }

  private async create(pod: Stored<Pod>, volumeName: string, claim: PersistentVolumeClaim): Promise<void> {
    try {
      await this.client.create(resources.persistentVolumeClaims, claim);
    } catch (error) {
      // The cache will show whose claim it is.
      if (hasReason(error, 'AlreadyExists')) return;
      const cause = errorMessage(error);
      this.report(pod, volumeName, `create PVC ${claim.metadata?.name}: ${cause}`);
      throw error;
    }
  }

  private report(pod: Stored<Pod>, volumeName: string, cause: string): void {
    this.recorder.event(pod, 'Warning', 'FailedBinding', `ephemeral volume ${volumeName}: ${cause}`);
  }
}

type Source = NonNullable<NonNullable<NonNullable<Stored<Pod>['spec']>['volumes']>[number]['ephemeral']>;

function claimFor({ metadata }: Stored<Pod>, name: string, { volumeClaimTemplate }: Source): PersistentVolumeClaim {
  const { metadata: template, spec } = (volumeClaimTemplate ?? {}) as Pick<PersistentVolumeClaim, 'metadata' | 'spec'>;
  const { name: podName, namespace, uid } = metadata;
  const owner = { apiVersion: 'v1', kind: 'Pod', name: podName, uid, controller: true, blockOwnerDeletion: true };
  const { labels, annotations } = template ?? {};
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace, labels, annotations, ownerReferences: [owner] },
    spec,
  };
}

function claimsOf(pod: Stored<Pod>): string[] {
  return (pod.spec?.volumes ?? [])
    .filter(({ ephemeral }) => ephemeral !== undefined)
    .map((volume) => formatKey(pod.metadata.namespace ?? '', claimNameOf(pod, volume) ?? ''));
}
