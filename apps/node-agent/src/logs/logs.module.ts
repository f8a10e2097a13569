import { Module } from '@nestjs/common';
import { NodeModule } from '../node/node.module';
import { PodLogs } from './pod-logs';
import { LogShipper } from './shipping/log-shipper';

/** Provides the logs of containers to pods that mount them, and to the log service. */
@Module({ imports: [NodeModule], providers: [PodLogs, LogShipper], exports: [PodLogs, LogShipper] })
export class LogsModule {}
