import { Module } from '@nestjs/common';
import { OptionalServices } from './optional-services';
import { ProcessGroup } from './process-group';
import { Supervisor } from './supervisor';

@Module({
  providers: [OptionalServices, ProcessGroup, Supervisor],
  exports: [OptionalServices, ProcessGroup, Supervisor],
})
export class ProcessesModule {}
