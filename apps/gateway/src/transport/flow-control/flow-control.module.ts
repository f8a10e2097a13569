import { Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { resources } from '#api';
import { type Clock } from '#machinery';
import { type ResourceCache } from '../../core/cache/resource-cache';
import { type GatewayConfig } from '../../config';
import { CLOCK, CONFIG } from '../../core/core.module';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { MetricsModule } from '../../core/metrics/metrics.module';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { defaultSeats, FlowControl } from './flow-control';
import { FlowSchemaController } from './flow-schema-controller';
import { type ResourceLoad } from './work-estimate';

@Module({
  imports: [MetricsModule, ResourcesModule],
  providers: [
    {
      provide: FlowControl,
      inject: [ResourceTable, CONFIG, CLOCK, GatewayMetrics],
      useFactory: (
        table: ResourceTable,
        { requestSeats: seats = defaultSeats }: GatewayConfig,
        clock: Clock,
        { registry }: GatewayMetrics,
      ) =>
        new FlowControl({
          schemas: table.require(resources.flowSchemas).cache,
          levels: table.require(resources.priorityLevelConfigurations).cache,
          loadOf: ({ group, version, resource }) => loadOf(table.find(group, version, resource)?.cache),
          ...{ seats, clock, registry },
        }),
    },
    FlowSchemaController,
  ],
  exports: [FlowControl],
})
export class FlowControlModule implements OnApplicationShutdown {
  constructor(@Inject(FlowControl) private readonly flows: FlowControl) {}

  onApplicationShutdown(): void {
    this.flows.stop();
  }
}

/** How many objects are measured to estimate the average size. */
const samples = 10;

function loadOf(cache: ResourceCache | undefined): ResourceLoad {
  if (cache === undefined) return { objects: 0, averageBytes: () => 0, watchers: 0 };
  return { objects: cache.size, averageBytes: () => averageBytes(cache), watchers: cache.subscriberCount };
}

function averageBytes(cache: ResourceCache): number {
  const measured = cache.range(cache.prefix, cache.prefix, samples);
  const bytes = measured.reduce((sum, { value }) => sum + value.byteLength, 0);
  return measured.length === 0 ? 0 : bytes / measured.length;
}
