import { Module } from '@nestjs/common';
import { ServerModule } from '#serving/extension-server';
import { ForwardReconciler } from './forward/forward.reconciler';
import { IngestController } from './ingest/ingest.controller';
import { LogMetrics } from './log-metrics';
import { SearchModule } from './search/search.module';
import { MaintenanceReconciler } from './storage/maintenance.reconciler';

@Module({
  imports: [SearchModule, ServerModule],
  controllers: [IngestController],
  providers: [LogMetrics, ForwardReconciler, MaintenanceReconciler],
})
export class LogsModule {}
