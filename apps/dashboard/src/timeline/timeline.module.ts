import { Module } from '@nestjs/common';
import { TimelineController } from './timeline.controller';

/** The timeline of a rollout, as `nestor timeline` derives it for the signed-in user. */
@Module({ controllers: [TimelineController] })
export class TimelineModule {}
