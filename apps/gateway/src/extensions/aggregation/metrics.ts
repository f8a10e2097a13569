import { Counter, Gauge, type Registry } from 'prom-client';
import { type APIService } from '#api';
import { type DeepReadonly } from '#machinery';
import { type ResourceCache } from '../../core/cache/resource-cache';
import { isAvailable } from './remote-apis';

/** The metrics of kube-aggregator about the availability of APIServices. */
export class AggregationMetrics {
  private readonly losses: Counter<'name' | 'reason'>;

  constructor(registry: Registry, apiServices: ResourceCache) {
    this.losses = new Counter({
      name: 'aggregator_unavailable_apiservice_total',
      help: 'Counter of APIServices which are marked as unavailable broken down by APIService name and reason.',
      labelNames: ['name', 'reason'] as const,
      registers: [registry],
    });
    const gauge = new Gauge({
      name: 'aggregator_unavailable_apiservice',
      help: 'Gauge of APIServices which are marked as unavailable broken down by APIService name.',
      labelNames: ['name'] as const,
      aggregator: 'max',
      registers: [registry],
      collect: () => {
        gauge.reset();
        for (const { object } of apiServices.range(apiServices.prefix)) {
          const service = object as DeepReadonly<APIService>;
          gauge.set({ name: service.metadata?.name ?? '' }, isAvailable(service) ? 0 : 1);
        }
      },
    });
  }

  /** An API has become unavailable. */
  lost(name: string, reason: string): void {
    this.losses.inc({ name, reason });
  }
}
