import { Module } from '@nestjs/common';
import { type Bus } from '#bus';
import { type Clock } from '#machinery';
import { ApiServer } from '../../api/api-server';
import { AUDITOR } from '../../api/audit/audit.module';
import { CacheFeed } from '../../core/cache/cache-feed';
import { type GatewayConfig } from '../../config';
import { BUS, CLOCK, CONFIG } from '../../core/core.module';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { MetricsModule } from '../../core/metrics/metrics.module';
import { type Auditor } from '../../core/request/request-audit';
import { LOOPBACK } from '../../core/request/loopback.module';
import { ResourcesModule } from '../../core/resources/resources.module';
import { ServerModule } from '../server/server.module';
import { BusService, LoopbackService } from './bus.service';
import { type BusRequestOptions } from './request-context';

const SERVED = Symbol('served API');

/** Answers requests on the bus, and those of the gateway's own client. On stop, this ends before the HTTPS server. */
@Module({
  imports: [MetricsModule, ResourcesModule, ServerModule],
  providers: [
    {
      provide: SERVED,
      inject: [ApiServer, GatewayMetrics, AUDITOR, CacheFeed],
      useFactory: (
        api: ApiServer,
        observer: GatewayMetrics,
        auditor: Auditor | undefined,
        feed: CacheFeed,
      ): Omit<BusRequestOptions, 'groupsOf'> => ({ api, observer, auditor, feed }),
    },
    {
      provide: LoopbackService,
      inject: [LOOPBACK, SERVED, CLOCK],
      useFactory: (bus: Bus, served: BusRequestOptions, clock: Clock) =>
        new LoopbackService(bus, { ...served, groupsOf: () => ['system:masters'] }, clock),
    },
    {
      provide: BusService,
      inject: [BUS, SERVED, CONFIG, CLOCK],
      useFactory: (bus: Bus, served: BusRequestOptions, { groupsOf = () => [] }: GatewayConfig, clock: Clock) =>
        new BusService(bus, { ...served, groupsOf }, clock),
    },
  ],
  exports: [ServerModule],
})
export class BusRequestsModule {}
