import { type DeviceClass, type ResourceDefinition, type ResourceQuota, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  type Informer,
  InjectClient,
  InjectClock,
  type Lister,
  type ReconcileResult,
  InjectLister,
  InjectWatches,
  Reconciler,
  type Watches,
} from '#controller';
import {
  type Clock,
  type DeepReadonly,
  type GroupResource,
  type Stored,
  keyOf,
  type KubernetesObject,
  objectKey,
} from '#machinery';
import { isReleased, type QuotaContext, totalUsage, tracksResource } from '#quota';
import { collectableResources } from '../collectable-resources';
import { LimitedCustomResources } from './limited-custom-resources';

/** Upstream's interval for counting the usage again without an event. */
const RESYNC_MS = 300_000;
/** The gateway adds nothing before the limits are in the status, so the first count can miss a new object. */
const RECOUNT_MS = 5_000;

type Quota = Stored<ResourceQuota>;

/**
 * Reports limits and usage in the status of ResourceQuotas. The gateway adds each object in the transaction that writes
 * it. This controller counts again when objects are deleted or use less. Its caches then show everything that the quota's
 * revision includes, and the write fails if the gateway has added something since.
 */
@Reconciler({ for: resources.resourceQuotas, hasOwnWatch: true, name: 'resourcequota_primary' })
export class ResourceQuotaReconciler implements Reconciler<ResourceQuota> {
  private readonly informers = new Map<ResourceDefinition, Informer<KubernetesObject>>();
  private readonly customResources: LimitedCustomResources;

  constructor(
    @InjectClient('resourcequota-controller') private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectLister(resources.resourceQuotas) private readonly quotas: Lister<ResourceQuota>,
    @InjectLister(resources.deviceClasses) private readonly deviceClasses: Lister<DeviceClass>,
    @InjectWatches() watches: Watches,
  ) {
    const add = (quota: Quota): void => {
      watches.queue.add(keyOf(quota));
      this.customResources.update();
    };
    watches.handler(resources.resourceQuotas, {
      onAdd: add,
      // The gateway changes the status often.
      onUpdate: (quota, old) => {
        if (!deepEqualSemantic(quota.spec, old.spec)) add(quota);
      },
      onDelete: add,
    });
    for (const resource of collectableResources().filter(({ namespaced }) => namespaced)) {
      this.informers.set(resource, this.follow(resource, watches));
    }
    const crds = watches.handler(resources.customResourceDefinitions, {
      onAdd: (crd) => this.customResources.updateOne(crd),
      onUpdate: (crd) => this.customResources.updateOne(crd),
      onDelete: (crd) => this.customResources.forget(crd),
    }).lister;
    this.customResources = new LimitedCustomResources(watches, crds, this.quotas, (resource, part) =>
      this.follow(resource, part),
    );
  }

  async reconcile(quota: Stored<ResourceQuota>): Promise<ReconcileResult | void> {
    const { namespace } = objectKey(quota);
    const counted = [...this.informers, ...this.customResources].filter(([resource]) =>
      tracksResource(quota, groupResource(resource)),
    );
    const revision = Number(quota.metadata.resourceVersion);
    await Promise.all(counted.map(([, informer]) => informer.waitFor(revision)));
    const used = totalUsage(
      quota,
      counted.map(([resource, { lister }]) => [groupResource(resource), lister.list(namespace)] as const),
      this.context(),
    );
    const status = { hard: { ...quota.spec?.hard }, used };
    // Also if nothing has changed. The gateway may have added something that the quota's cache does not show yet, although
    // the other caches do. Then this write fails, and the usage is counted again.
    await this.client.update(resources.resourceQuotas, { ...quota, status }, { subresource: 'status' });
    return { requeueAfterMs: deepEqualSemantic(quota.status?.hard, status.hard) ? RESYNC_MS : RECOUNT_MS };
  }

  /** Counts again when objects are deleted or use less. */
  private follow(watched: ResourceDefinition, watches: Watches): Informer<KubernetesObject> {
    const resource = groupResource(watched);
    const count = ({ metadata }: DeepReadonly<KubernetesObject>, isAffected: (quota: Quota) => boolean): void => {
      for (const quota of this.quotas.list(metadata?.namespace ?? '')) {
        if (isAffected(quota)) watches.queue.add(keyOf(quota));
      }
    };
    const onDelete = (object: DeepReadonly<KubernetesObject>): void =>
      count(object, (quota) => tracksResource(quota, resource));
    return watches.handler<KubernetesObject>(watched, {
      onUpdate: (object, old) => {
        if (object.metadata.uid !== old.metadata.uid) return onDelete(old);
        count(object, (quota) => isReleased(quota, { resource, object, old, context: this.context() }));
      },
      onDelete,
    });
  }

  private context(): QuotaContext {
    return {
      nowMs: this.clock.now(),
      extendedResourceOf: (name) => this.deviceClasses.get('', name)?.spec.extendedResourceName,
    };
  }
}

function groupResource({ group, plural }: ResourceDefinition): GroupResource {
  return { group, resource: plural };
}
