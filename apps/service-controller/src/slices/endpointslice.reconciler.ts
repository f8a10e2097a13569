import { type EndpointSlice, type Node, type Service, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  Expectations,
  InjectClient,
  InjectClock,
  InjectConfig,
  type Lister,
  type ReconcileResult,
  InjectLister,
  InjectRecorder,
  InjectWatches,
  Reconciler,
  type Watches,
  controllerReference,
  deepEqualSemantic,
} from '#controller';
import { type Clock, type Stored, errorMessage, hasReason, keyOf, objectKey } from '#machinery';
import { type ServiceControllerConfig } from '../config';
import { Pace } from '../pace';
import { ServicePods, isHeadless, selectsPods } from '../service-pods';
import { TriggerTimes, withTriggerTime } from '../trigger-times';
import { labels as labelNames, managers } from '../well-known';
import { planSlices } from './plan-slices';
import { addressTypes, podEndpoints } from './pod-endpoints';
import { SliceIndex } from './slice-index';
import { type SliceTemplate, writeSlices } from './slice-writer';

const topologyAnnotations = ['service.kubernetes.io/topology-mode', 'service.kubernetes.io/topology-aware-hints'];

const endpointsPerSlice = 100;
/** Fallback interval for checking whether the cache contains the last write. Usually an informer event comes first. */
const recheckMs = 1000;

/** Maintains the EndpointSlices of Services that select pods. */
@Reconciler({ for: resources.services, name: 'endpoint_slice' })
export class EndpointSliceReconciler implements Reconciler<Service> {
  private readonly expectations: Expectations;
  private readonly pace: Pace;
  private readonly triggerTimes = new TriggerTimes();
  private readonly servicePods: ServicePods;
  private readonly slices: SliceIndex;

  constructor(
    @InjectClient('endpointslice-controller') private readonly client: ObjectClient,
    @InjectRecorder('endpoint-slice-controller') private readonly recorder: EventRecorder,
    @InjectClock() clock: Clock,
    @InjectConfig() private readonly config: ServiceControllerConfig,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectWatches() watches: Watches,
  ) {
    this.expectations = new Expectations(clock);
    this.pace = new Pace(clock, { small: 20, minimumMs: 50, msPerEndpoint: 0.1 });
    this.servicePods = new ServicePods(watches);
    this.slices = new SliceIndex(watches, managers.slices);
  }

  async reconcile(service: Stored<Service>): Promise<ReconcileResult | void> {
    const key = keyOf(service);
    const { namespace, name } = objectKey(service);
    if (!selectsPods(service)) return;

    const delayMs = this.pace.delayBefore(key);
    if (delayMs > 0) return { requeueAfterMs: delayMs };
    if (!this.expectations.satisfied(key, this.slices.view(key))) return { requeueAfterMs: recheckMs };

    const pods = this.servicePods.selectedBy(service);
    const { groups, hasUnknownNodes } = podEndpoints(service, pods, (node) => this.nodes.get('', node));
    const triggerTime = this.triggerTimes.next(key, service, pods);
    const labels = sliceLabels(service);
    const existing = this.slices.of(key);
    const own = existing.filter((slice) => isOwnedBy(slice, service));
    const plan = planSlices({
      existing: own,
      groups,
      placeholders: addressTypes(service),
      limit: this.config.maxEndpointsPerSlice ?? endpointsPerSlice,
      isOutdated: ({ metadata }) => !deepEqualSemantic(metadata?.labels, labels),
    });
    const template: SliceTemplate = {
      namespace,
      serviceName: name,
      labels,
      owner: controllerReference(resources.services, service),
      annotations: (before) => withTriggerTime(before, triggerTime),
      // New slices of a Service that is being deleted would be garbage.
      mayCreate: service.metadata.deletionTimestamp === undefined,
    };
    // Slices of a deleted Service with the same name are not adopted.
    const orphans = existing.filter((slice) => !own.includes(slice));
    try {
      const remove = [...plan.remove, ...orphans];
      await writeSlices(this.client, { ...plan, remove }, template, this.expectations, key);
    } catch (error) {
      this.report(service, error);
      throw error;
    }
    this.pace.passed(key, pods.length);
    this.warnAboutTopologyMode(service);
    if (hasUnknownNodes) return { requeueAfterMs: recheckMs };
  }

  /** The garbage collector deletes its slices. */
  gone(key: string): void {
    this.expectations.forget(key);
    this.pace.forget(key);
    this.triggerTimes.forget(key);
  }

  private warnAboutTopologyMode(service: Stored<Service>): void {
    const annotation = topologyAnnotations.find((name) => /^auto$/i.test(service.metadata.annotations?.[name] ?? ''));
    if (annotation === undefined) return;
    const message = `The annotation ${annotation} has no effect in Nestor; set spec.trafficDistribution instead`;
    this.recorder.event(service, 'Warning', 'TopologyAwareHintsDisabled', message);
  }

  private report(service: Stored<Service>, error: unknown): void {
    if (hasReason(error, 'Conflict', 'NotFound')) return;
    const { namespace, name } = service.metadata;
    this.recorder.event(
      service,
      'Warning',
      'FailedToUpdateEndpointSlices',
      `Error updating Endpoint Slices for Service ${namespace}/${name}: ${errorMessage(error)}`,
    );
  }
}

/** The labels of the Service and those that the controller sets. */
function sliceLabels(service: Stored<Service>): Record<string, string> {
  const labels = { ...service.metadata.labels };
  delete labels[labelNames.headless];
  return {
    ...labels,
    [labelNames.serviceName]: service.metadata.name,
    [labelNames.sliceManagedBy]: managers.slices,
    ...(isHeadless(service) ? { [labelNames.headless]: '' } : {}),
  };
}

function isOwnedBy({ metadata }: Stored<EndpointSlice>, service: Stored<Service>): boolean {
  return metadata.ownerReferences?.some(({ uid }) => uid === service.metadata.uid) ?? false;
}
