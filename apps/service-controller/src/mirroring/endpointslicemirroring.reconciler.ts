import { type Endpoints, type Service, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  Expectations,
  InjectClient,
  InjectClock,
  type Lister,
  type ReconcileResult,
  InjectLister,
  InjectWatches,
  Reconciler,
  type Watches,
  controllerReference,
  deepEqualSemantic,
} from '#controller';
import { type Clock, type DeepReadonly, type Stored, keyOf, objectKey, parseKey } from '#machinery';
import { planSlices } from '../slices/plan-slices';
import { SliceIndex } from '../slices/slice-index';
import { type SliceTemplate, writeSlices } from '../slices/slice-writer';
import { annotations as annotationNames, labels as labelNames, managers } from '../well-known';
import { mirroredGroups, mirroredPerSubset } from './mirrored-groups';

const recheckMs = 1000;

/**
 * Mirrors user-managed Endpoints of Services without a selector to EndpointSlices, since proxies read only those (KEP-752). Endpoints have
 * the name of their Service.
 */
@Reconciler({ for: resources.endpoints, name: 'endpoint_slice_mirroring', workers: 4 })
export class EndpointSliceMirroringReconciler implements Reconciler<Endpoints> {
  private readonly expectations: Expectations;
  private readonly slices: SliceIndex;

  constructor(
    @InjectClient('endpointslicemirroring-controller') private readonly client: ObjectClient,
    @InjectClock() clock: Clock,
    @InjectLister(resources.services) private readonly services: Lister<Service>,
    @InjectWatches() watches: Watches,
  ) {
    this.expectations = new Expectations(clock);
    watches.mapped(resources.services, (object) => [keyOf(object)]);
    this.slices = new SliceIndex(watches, managers.mirroring);
  }

  reconcile(endpoints: Stored<Endpoints>): Promise<ReconcileResult | void> {
    const { namespace, name } = objectKey(endpoints);
    return this.mirror(
      keyOf(endpoints),
      isMirrored(this.services.get(namespace, name), endpoints) ? endpoints : undefined,
    );
  }

  gone(key: string): Promise<ReconcileResult | void> {
    return this.mirror(key, undefined);
  }

  /** @param source undefined: the slices are deleted */
  private async mirror(key: string, source: Stored<Endpoints> | undefined): Promise<ReconcileResult | void> {
    const { namespace, name } = parseKey(key);
    const existing = this.slices.of(key);
    if (source === undefined && existing.length === 0) return this.expectations.forget(key);
    if (!this.expectations.satisfied(key, this.slices.view(key))) return { requeueAfterMs: recheckMs };

    const template = templateFor(namespace, name, source);
    const plan = planSlices({
      existing,
      groups: source === undefined ? [] : mirroredGroups(source),
      placeholders: [],
      limit: mirroredPerSubset,
      isOutdated: ({ metadata }) =>
        !deepEqualSemantic(metadata?.labels, template.labels) ||
        !deepEqualSemantic(metadata?.annotations, template.annotations({})),
    });
    await writeSlices(this.client, plan, template, this.expectations, key);
  }
}

function isMirrored(service: Stored<Service> | undefined, endpoints: Stored<Endpoints>): boolean {
  return (
    service !== undefined &&
    endpoints.metadata.deletionTimestamp === undefined &&
    Object.keys(service.spec?.selector ?? {}).length === 0 &&
    endpoints.metadata.labels?.[labelNames.skipMirror] !== 'true' &&
    endpoints.metadata.annotations?.[annotationNames.leader] === undefined
  );
}

function templateFor(namespace: string, name: string, source: DeepReadonly<Endpoints> | undefined): SliceTemplate {
  const {
    [annotationNames.triggerTime]: _time,
    [annotationNames.lastApplied]: _applied,
    ...annotations
  } = source?.metadata?.annotations ?? {};
  return {
    namespace,
    serviceName: name,
    labels: {
      ...source?.metadata?.labels,
      [labelNames.serviceName]: name,
      [labelNames.sliceManagedBy]: managers.mirroring,
    },
    owner: controllerReference(resources.endpoints, source ?? {}),
    annotations: () => annotations,
    mayCreate: source !== undefined,
  };
}
