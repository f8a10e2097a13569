import { Module } from '@nestjs/common';
import { LogServiceHost } from './log-service-host';
import { OptionalServices } from './optional-services';
import { ProcessGroup } from './process-group';
import { ServerReserves } from './server-reserves';
import { ServerSupervisor } from './supervisor';

@Module({
  providers: [LogServiceHost, OptionalServices, ProcessGroup, ServerReserves, ServerSupervisor],
  exports: [LogServiceHost, OptionalServices, ProcessGroup, ServerSupervisor],
})
export class ProcessesModule {}
