import { Module } from '@nestjs/common';
import { LogServiceHost } from './log-service-host';
import { OptionalServices } from './optional-services';
import { ProcessGroup } from './process-group';
import { ServerReserves } from './server-reserves';
import { Supervisor } from './supervisor';

@Module({
  providers: [LogServiceHost, OptionalServices, ProcessGroup, ServerReserves, Supervisor],
  exports: [LogServiceHost, OptionalServices, ProcessGroup, Supervisor],
})
export class ProcessesModule {}
