import { Module } from '@nestjs/common';
import { ObjectState } from '../objects/object-state';
import { ApiRegistry } from '#serving/extension-server';
import { MetricsController } from './metrics.controller';
import { ProcessesService } from './processes.service';
import { TargetsController } from './targets.controller';

/**
 * Serves the API group `monitoring.nestor.dev` for Prometheus: metrics of objects, the scheduler and the controllers, and where all metrics of the
 * cluster are. As an API it has the address, certificate and permissions of the gateway.
 */
@Module({
  controllers: [MetricsController, TargetsController],
  providers: [ObjectState, ProcessesService],
  exports: [ProcessesService],
})
export class MonitoringModule {
  constructor(registry: ApiRegistry) {
    registry.add({
      group: 'monitoring.nestor.dev',
      version: 'v1',
      groupPriorityMinimum: 100,
      versionPriority: 100,
      resources: [],
    });
  }
}
