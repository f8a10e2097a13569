import { Injectable } from '@nestjs/common';
import { Counter, Gauge } from 'prom-client';
import { type APIService, resources } from '#api';
import { type DeepReadonly } from '#machinery';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { ResourceTable } from '../../core/resources/resource-table';
import { isAvailable } from './remote-apis';

/** The metrics of kube-aggregator about the availability of APIServices. */
@Injectable()
export class AggregationMetrics {
  private readonly losses: Counter<'name' | 'reason'>;

  constructor({ registry }: GatewayMetrics, table: ResourceTable) {
    const apiServices = table.require(resources.apiServices).cache;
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
