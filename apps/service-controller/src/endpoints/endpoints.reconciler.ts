import { type Endpoints, type Service, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  type EventRecorder,
  Expectations,
  type Informer,
  InjectClient,
  InjectClock,
  InjectInformer,
  InjectRecorder,
  InjectWatches,
  isNamespaceTerminating,
  Reconciler,
  type ReconcileResult,
  type Watches,
} from '#controller';
import {
  type Clock,
  type DeepReadonly,
  type Stored,
  errorMessage,
  hasReason,
  ignoring,
  keyOf,
  objectKey,
  parseKey,
} from '#machinery';
import { Pace } from '../pace';
import { ServicePods, isHeadless, selectsPods } from '../service-pods';
import { TriggerTimes, withTriggerTime } from '../trigger-times';
import { annotations as annotationNames, labels as labelNames, managers } from '../well-known';
import { truncateSubsets } from './repack-subsets';
import { subsetsOf } from './subsets';

const recheckMs = 1000;

/** Maintains the deprecated Endpoints of Services that select pods. They have the same name. */
@Reconciler({ for: resources.services, name: 'endpoint' })
export class EndpointsReconciler implements Reconciler<Service> {
  private readonly expectations: Expectations;
  private readonly pace: Pace;
  private readonly triggerTimes = new TriggerTimes();
  /** Services whose deletion was observed: their Endpoints are deleted, even if a user created them. */
  private readonly deletedServices = new Set<string>();
  private readonly servicePods: ServicePods;

  constructor(
    @InjectClient('endpoint-controller') private readonly client: ObjectClient,
    @InjectRecorder('endpoint-controller') private readonly recorder: EventRecorder,
    @InjectClock() clock: Clock,
    @InjectInformer(resources.endpoints) private readonly endpoints: Informer<Endpoints>,
    @InjectWatches() watches: Watches,
  ) {
    this.expectations = new Expectations(clock);
    // Every change rewrites one object with all addresses, and service proxies do not read it.
    this.pace = new Pace(clock, { small: 20, minimumMs: 50, msPerEndpoint: 1 });
    this.servicePods = new ServicePods(watches);
    watches.handler(resources.services, {
      onDelete: (service) => {
        this.deletedServices.add(keyOf(service));
        watches.queue.add(keyOf(service));
      },
    });
    watches.mapped(resources.endpoints, (endpoints) => [keyOf(endpoints)]);
  }

  /** Deletions observed under another leader are outdated. Leftover Endpoints are found by their label, as after a restart. */
  lead(): void {
    this.deletedServices.clear();
  }

  async reconcile(service: Stored<Service>): Promise<ReconcileResult | void> {
    const key = keyOf(service);
    const { namespace, name } = objectKey(service);
    this.deletedServices.delete(key);
    if (!selectsPods(service)) return;

    const delayMs = this.pace.delayBefore(key);
    if (delayMs > 0) return { requeueAfterMs: delayMs };
    const view = { revision: this.endpoints.revision() };
    if (!this.expectations.satisfied(key, view)) return { requeueAfterMs: recheckMs };

    const pods = this.servicePods.selectedBy(service);
    const triggerTime = this.triggerTimes.next(key, service, pods);
    const current = this.endpoints.lister.get(namespace, name);
    const desired = desiredEndpoints(service, current, truncateSubsets(subsetsOf(service, pods)));
    this.pace.passed(key, pods.length);
    if (
      current !== undefined &&
      deepEqualSemantic(current.subsets, desired.subsets) &&
      deepEqualSemantic(current.metadata.labels, desired.metadata?.labels) &&
      overCapacityOf(current) === overCapacityOf(desired)
    )
      return;
    const annotations = withTriggerTime(desired.metadata?.annotations ?? {}, triggerTime);
    await this.write(
      key,
      service,
      { ...desired, metadata: { ...desired.metadata, annotations } },
      current === undefined,
    );
  }

  private async write(key: string, service: Stored<Service>, endpoints: Endpoints, isNew: boolean): Promise<void> {
    try {
      const written = isNew
        ? await this.client.create(resources.endpoints, endpoints)
        : await this.client.update(resources.endpoints, endpoints);
      this.expectations.wrote(key, written.metadata?.resourceVersion);
    } catch (error) {
      if (isNew && isNamespaceTerminating(error)) return;
      if (!hasReason(error, 'Conflict', 'NotFound', 'AlreadyExists')) {
        const text = errorMessage(error);
        const { namespace, name } = service.metadata;
        if (isNew) {
          const message = `Failed to create endpoint for service ${namespace}/${name}: ${text}`;
          this.recorder.event(endpoints, 'Warning', 'FailedToCreateEndpoint', message);
        } else {
          const message = `Failed to update endpoint ${namespace}/${name}: ${text}`;
          this.recorder.event(endpoints, 'Warning', 'FailedToUpdateEndpoint', message);
        }
      }
      throw error;
    }
  }

  /** Deletes the Endpoints of a deleted Service, since they have no owner reference. Endpoints that a user created before the Service are kept. */
  async gone(key: string): Promise<void> {
    const { namespace, name } = parseKey(key);
    const leftover = this.endpoints.lister.get(namespace, name);
    const isOurs = leftover?.metadata?.labels?.[labelNames.endpointsManagedBy] === managers.endpoints;
    if (leftover !== undefined && (isOurs || this.deletedServices.has(key))) {
      const { uid } = leftover.metadata;
      await ignoring(
        this.client.delete(resources.endpoints, { namespace, name }, { preconditions: { uid } }),
        'NotFound',
        'Conflict',
      );
    }
    this.deletedServices.delete(key);
    this.expectations.forget(key);
    this.pace.forget(key);
    this.triggerTimes.forget(key);
  }
}

function desiredEndpoints(
  service: Stored<Service>,
  current: DeepReadonly<Endpoints> | undefined,
  { subsets, isTruncated }: ReturnType<typeof truncateSubsets>,
): Endpoints {
  const { namespace, name, labels: serviceLabels } = service.metadata;
  const labels: Record<string, string> = { ...serviceLabels, [labelNames.endpointsManagedBy]: managers.endpoints };
  if (isHeadless(service)) labels[labelNames.headless] = '';
  else delete labels[labelNames.headless];
  const annotations = { ...current?.metadata?.annotations };
  delete annotations[annotationNames.overCapacity];
  if (isTruncated) annotations[annotationNames.overCapacity] = 'truncated';
  return {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: { ...(current?.metadata as Endpoints['metadata']), namespace, name, labels, annotations },
    subsets,
  };
}

function overCapacityOf({ metadata }: DeepReadonly<Endpoints>): string | undefined {
  return metadata?.annotations?.[annotationNames.overCapacity];
}
