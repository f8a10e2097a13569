import { Module } from '@nestjs/common';
import { AdviceModule } from './advice/advice.module';
import { CustomMetricsModule } from './custom-metrics/custom-metrics.module';
import { ExternalMetricsModule } from './external-metrics/external-metrics.module';
import { HorizontalModule } from './horizontal/horizontal.module';
import { MonitoringModule } from './monitoring/monitoring.module';
import { ReportsController } from './reports.controller';
import { ResourceMetricsModule } from './resource-metrics/resource-metrics.module';
import { ServerModule } from '#serving/extension-server';
import { UsageModule } from './usage/usage.module';

@Module({
  imports: [
    CustomMetricsModule,
    ExternalMetricsModule,
    AdviceModule,
    HorizontalModule,
    MonitoringModule,
    ResourceMetricsModule,
    ServerModule,
    UsageModule,
  ],
  controllers: [ReportsController],
})
export class AutoscalerModule {}
