import { Module } from '@nestjs/common';
import { ChangeRecorder } from './change-recorder.service';
import { EventRecorder } from './event-recorder.service';
import { HistoryAccess } from './history-access';
import { HistoryController } from './history.controller';
import { HistoryReader } from './history-reader.service';
import { HistoryRetention } from './history-retention.service';
import { TrafficService } from './traffic.service';
import { UsageRecorder } from './usage-recorder.service';

/** Remembers what the API forgets: events, who changed what, and the usage of pods and nodes. */
@Module({
  controllers: [HistoryController],
  providers: [
    ChangeRecorder,
    EventRecorder,
    HistoryAccess,
    HistoryReader,
    HistoryRetention,
    TrafficService,
    UsageRecorder,
  ],
})
export class HistoryModule {}
