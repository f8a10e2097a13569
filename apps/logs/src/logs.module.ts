import { Module } from '@nestjs/common';
import { ServerModule } from '#serving/extension-server';
import { ForwardReconciler } from './forward/forward.reconciler';
import { IngestService } from './ingest/ingest.service';
import { LogMetrics } from './log-metrics';
import { SearchModule } from './search/search.module';
import { MaintenanceReconciler } from './storage/maintenance.reconciler';

@Module({
  imports: [SearchModule, ServerModule],
  providers: [LogMetrics, ForwardReconciler, IngestService, MaintenanceReconciler],
})
export class LogsModule {}
