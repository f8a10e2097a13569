import { Module } from '@nestjs/common';
import { ProxyModule } from '../proxy/proxy.module';
import { Aggregator } from './aggregator';
import { AvailabilityController } from './availability-controller';
import { AggregationMetrics } from './metrics';
import { RemoteApis } from './remote-apis';

/** The aggregation layer: forwards the API groups that APIServices register to extension API servers. */
@Module({
  imports: [ProxyModule],
  providers: [AggregationMetrics, Aggregator, AvailabilityController, RemoteApis],
  exports: [Aggregator],
})
export class AggregationModule {}
