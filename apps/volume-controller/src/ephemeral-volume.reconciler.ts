import { type PersistentVolumeClaim, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type ControllerDependencies,
  type EventRecorder,
  InjectConfig,
  InjectDependencies,
  type Lister,
  Reconciler,
  type Watches,
} from '#controller';
import { type DeepReadonly, errorMessage, formatKey, hasReason, keyOf, parseKey } from '#machinery';
import { claimNameOf, isClaimOf } from '#volumes';
import { type VolumeControllerConfig } from './config';

/** The index of pods by the claims of their ephemeral volumes. */
const BY_CLAIM = 'ephemeral-claim';

/** Creates the claims of generic ephemeral volumes (KEP-1698). The pod owns them, so the garbage collector deletes them. */
@Reconciler({ name: 'ephemeral_volume' })
export class EphemeralVolumeReconciler implements Reconciler {
  private readonly client: ObjectClient;
  private readonly recorder: EventRecorder;
  private pods!: Lister<Pod>;
  private claims!: Lister<PersistentVolumeClaim>;

  constructor(
    @InjectDependencies() dependencies: ControllerDependencies,
    @InjectConfig() config: VolumeControllerConfig,
  ) {
    this.client = config.clientAs('ephemeral-volume-controller');
    this.recorder = dependencies.recorder('ephemeral_volume');
  }

  watch(watches: Watches): void {
    // The volumes of a pod do not change.
    const never = (): boolean => false;
    const pods = watches.mapped(resources.pods, (pod) => (claimsOf(pod).length > 0 ? [keyOf(pod)] : []), never);
    pods.addIndex(BY_CLAIM, claimsOf);
    this.pods = pods.lister;
    // Replaces deleted claims.
    const usersOf = (claim: DeepReadonly<PersistentVolumeClaim>): string[] =>
      this.pods.byIndex(BY_CLAIM, keyOf(claim)).map(keyOf);
    this.claims = watches.mapped(resources.persistentVolumeClaims, usersOf, never).lister;
  }

  async reconcile(key: string): Promise<void> {
    const { namespace, name } = parseKey(key);
    const pod = this.pods.get(namespace, name);
    if (pod === undefined || pod.metadata?.deletionTimestamp !== undefined) return;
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

  private async create(pod: DeepReadonly<Pod>, volumeName: string, claim: PersistentVolumeClaim): Promise<void> {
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

  private report(pod: DeepReadonly<Pod>, volumeName: string, cause: string): void {
    this.recorder.event(pod, 'Warning', 'FailedBinding', `ephemeral volume ${volumeName}: ${cause}`);
  }
}

type Source = NonNullable<NonNullable<NonNullable<DeepReadonly<Pod>['spec']>['volumes']>[number]['ephemeral']>;

function claimFor(
  { metadata }: DeepReadonly<Pod>,
  name: string,
  { volumeClaimTemplate }: Source,
): PersistentVolumeClaim {
  const { metadata: template, spec } = (volumeClaimTemplate ?? {}) as Pick<PersistentVolumeClaim, 'metadata' | 'spec'>;
  const { name: podName = '', namespace, uid = '' } = metadata ?? {};
  const owner = { apiVersion: 'v1', kind: 'Pod', name: podName, uid, controller: true, blockOwnerDeletion: true };
  const { labels, annotations } = template ?? {};
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace, labels, annotations, ownerReferences: [owner] },
    spec,
  };
}

function claimsOf(pod: DeepReadonly<Pod>): string[] {
  return (pod.spec?.volumes ?? [])
    .filter(({ ephemeral }) => ephemeral !== undefined)
    .map((volume) => formatKey(pod.metadata?.namespace ?? '', claimNameOf(pod, volume) ?? ''));
}
