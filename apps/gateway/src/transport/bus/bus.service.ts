import {
  type BeforeApplicationShutdown,
  Inject,
  Injectable,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
  type OnModuleInit,
} from '@nestjs/common';
import { type Bus } from '#bus';
import { type Clock } from '#machinery';
import { ApiServer } from '../../api/api-server';
import { AuditService } from '../../api/audit/audit.service';
import { type GatewayConfig } from '../../config';
import { CacheFeed } from '../../core/cache/cache-feed';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { BUS, CLOCK, CONFIG, LOOPBACK } from '../../core/tokens';
import { drainMs } from '../http/server.service';
import { type RunningBusServer, serveBus } from './bus-adapter';
import { type BusRequestOptions } from './request-context';

/** Serves the API on the bus. The gateway's own client is served earlier and for longer, since other providers use it to start and stop. */
@Injectable()
export class BusService
  implements OnModuleInit, OnApplicationBootstrap, BeforeApplicationShutdown, OnApplicationShutdown
{
  private readonly served: Omit<BusRequestOptions, 'groupsOf'>;
  private server: RunningBusServer | undefined;
  private loopbackServer: RunningBusServer | undefined;

  constructor(
    @Inject(BUS) private readonly bus: Bus,
    @Inject(LOOPBACK) private readonly loopback: Bus,
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    api: ApiServer,
    metrics: GatewayMetrics,
    audit: AuditService,
    feed: CacheFeed,
  ) {
    this.served = { api, clock, metrics, audit, feed };
  }

  async onModuleInit(): Promise<void> {
    this.loopbackServer = await serveBus(this.loopback, { ...this.served, groupsOf: () => ['system:masters'] });
  }

  async onApplicationBootstrap(): Promise<void> {
    this.server = await serveBus(this.bus, { ...this.served, groupsOf: this.config.groupsOf ?? (() => []) });
  }

  async beforeApplicationShutdown(): Promise<void> {
    await this.server?.drain(this.clock, drainMs);
  }

  async onApplicationShutdown(): Promise<void> {
    await this.loopbackServer?.drain(this.clock, drainMs);
    await this.loopback.close();
  }
}
