import { type DynamicModule, Module } from '@nestjs/common';
import { type Bus } from '#bus';
import { type ObjectClient } from '#client';
import { alwaysLeader, type LeaderElector, Supervisor } from '#controller';
import { type Clock } from '#machinery';
import { CacheFeed } from '../../core/cache/cache-feed';
import { BUS, CLIENT, CLOCK } from '../../core/core.module';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { BusRequestsModule } from './bus-requests.module';
import { EventPublisher } from './event-publisher';

/** Publishes events on the bus, and answers requests there. On stop, another gateway publishes before this one stops to answer. */
@Module({})
export class BusModule {
  /** @param electorOf elects the gateway that publishes events. Default: this one always publishes */
  static with(electorOf: (client: ObjectClient) => LeaderElector = alwaysLeader): DynamicModule {
    return {
      module: BusModule,
      imports: [BusRequestsModule, ResourcesModule],
      providers: [
        {
          provide: EventPublisher,
          inject: [BUS, CacheFeed, ResourceTable, CLOCK, CLIENT, Supervisor],
          useFactory: (
            bus: Bus,
            feed: CacheFeed,
            table: ResourceTable,
            clock: Clock,
            client: ObjectClient,
            supervisor: Supervisor,
          ) => new EventPublisher(bus, feed, table, clock, electorOf(client), supervisor),
        },
      ],
      exports: [BusRequestsModule],
    };
  }
}
