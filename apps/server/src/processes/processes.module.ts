import { Module } from '@nestjs/common';
import { OptionalServices } from './optional-services';
import { ProcessGroup } from './process-group';
import { ServerReserves } from './server-reserves';
import { Supervisor } from './supervisor';

@Module({
  providers: [OptionalServices, ProcessGroup, ServerReserves, Supervisor],
  exports: [OptionalServices, ProcessGroup, Supervisor],
})
export class ProcessesModule {}
