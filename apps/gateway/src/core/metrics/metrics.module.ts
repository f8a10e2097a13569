import { Module } from '@nestjs/common';
import { type Clock } from '#machinery';
import { CLOCK } from '../core.module';
import { ResourceTable } from '../resources/resource-table';
import { ResourcesModule } from '../resources/resources.module';
import { GatewayMetrics } from './gateway-metrics';

@Module({
  imports: [ResourcesModule],
  providers: [
    {
      provide: GatewayMetrics,
      inject: [CLOCK, ResourceTable],
      useFactory: (clock: Clock, table: ResourceTable) =>
        new GatewayMetrics(clock, function* () {
          for (const { definition, cache } of table.all) yield [definition, cache.size] as const;
        }),
    },
  ],
  exports: [GatewayMetrics],
})
export class MetricsModule {}
