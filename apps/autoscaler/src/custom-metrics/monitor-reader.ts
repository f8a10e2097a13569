import { type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type DeepReadonly, hasReason, type KubernetesObject } from '#machinery';
import { type Logger } from '#telemetry';
import { type Monitor, type Monitoring } from './monitors';

/** Changes are seen after this time at the latest. */
const maxAgeMs = 15_000;
const maximumNamespaces = 100;

function monitorResource(kind: string): Resource<Monitor> {
  const plural = `${kind.toLowerCase()}s`;
  return {
    group: 'monitoring.coreos.com',
    version: 'v1',
    kind,
    listKind: `${kind}List`,
    plural,
    singular: kind.toLowerCase(),
    shortNames: [],
    categories: [],
    namespaced: true,
    verbs: ['list'],
    subresources: [],
  };
}

const podMonitors = monitorResource('PodMonitor');
const serviceMonitors = monitorResource('ServiceMonitor');

interface Read {
  readonly at: number;
  readonly monitoring: Promise<Monitoring>;
}

/** Reads the monitors of the Prometheus operator when metrics are requested. Without their CRDs there are none. */
export class MonitorReader {
  private readonly known = new Map<string, Read>();

  constructor(
    private readonly client: Pick<ObjectClient, 'list'>,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {}

  /** What may concern the pods of a namespace. Concurrent calls share requests. */
  read(namespace: string): Promise<Monitoring> {
    const now = this.clock.monotonic();
    const known = this.known.get(namespace);
    if (known !== undefined && now - known.at < maxAgeMs) return known.monitoring;
    if (this.known.size >= maximumNamespaces) this.known.clear();
    const monitoring = this.readNow(namespace);
    this.known.set(namespace, { at: now, monitoring });
    return monitoring;
  }

  private async readNow(namespace: string): Promise<Monitoring> {
    const [ofPods, ofServices] = await Promise.all([this.list(podMonitors), this.list(serviceMonitors)]);
    const hasServices = ofServices.length > 0;
    const [services, slices] = await Promise.all([
      hasServices ? this.list(resources.services, namespace) : [],
      hasServices ? this.list(resources.endpointSlices, namespace) : [],
    ]);
    return { podMonitors: ofPods, serviceMonitors: ofServices, services, slices };
  }

  /** An error only affects monitored pods: others have annotations. */
  private async list<T extends KubernetesObject>(
    resource: Resource<T>,
    namespace?: string,
  ): Promise<readonly DeepReadonly<T>[]> {
    try {
      const options = namespace === undefined ? {} : { namespace };
      return (await this.client.list(resource, options)).items;
    } catch (error) {
      if (!hasReason(error, 'NotFound')) this.logger.warn({ err: error }, `cannot list ${resource.plural}`);
      return [];
    }
  }
}
