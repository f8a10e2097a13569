import { Module } from '@nestjs/common';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../../config';
import { CLIENT, CLOCK, CONFIG, LOGGER, RANDOM } from '../../core/core.module';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { MetricsModule } from '../../core/metrics/metrics.module';
import { Backends } from '../proxy/backends';
import { ProxyModule } from '../proxy/proxy.module';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { Aggregator } from './aggregator';
import { AggregationMetrics } from './metrics';

/** API groups of extension API servers. */
@Module({
  imports: [ResourcesModule, MetricsModule, ProxyModule],
  providers: [
    {
      provide: Aggregator,
      inject: [ResourceTable, Backends, CONFIG, GatewayMetrics, CLIENT, CLOCK, RANDOM, LOGGER],
      useFactory: (
        table: ResourceTable,
        backends: Backends,
        { frontProxy }: GatewayConfig,
        { registry }: GatewayMetrics,
        client: ObjectClient,
        clock: Clock,
        random: () => number,
        logger: Logger,
      ) => {
        const metrics = new AggregationMetrics(registry, table.require(resources.apiServices).cache);
        return new Aggregator({ table, backends, frontProxy, metrics, client, clock, random, logger });
      },
    },
  ],
  exports: [Aggregator],
})
export class AggregationModule {}
