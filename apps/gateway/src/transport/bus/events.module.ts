import { Module } from '@nestjs/common';
import { BusRequestsModule } from './bus-requests.module';
import { EventPublisher } from './event-publisher';

/** Publishes events on the bus. On stop, another gateway publishes before this one stops serving requests. */
@Module({ imports: [BusRequestsModule], providers: [EventPublisher] })
export class EventsModule {}
