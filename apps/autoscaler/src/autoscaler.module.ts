import { Module } from '@nestjs/common';
import { AdviceModule } from './advice/advice.module';
import { CustomMetricsModule } from './custom-metrics/custom-metrics.module';
import { ExternalMetricsModule } from './external-metrics/external-metrics.module';
import { HorizontalModule } from './horizontal/horizontal.module';
import { MonitoringModule } from './monitoring/monitoring.module';
import { ResourceMetricsModule } from './resource-metrics/resource-metrics.module';
import { ServerModule } from '#serving/extension-server';

@Module({
  imports: [
    CustomMetricsModule,
    ExternalMetricsModule,
    AdviceModule,
    HorizontalModule,
    MonitoringModule,
    ResourceMetricsModule,
    ServerModule,
  ],
})
export class AutoscalerModule {}
