import { Module } from '@nestjs/common';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { metricsInUse } from '../horizontal/metrics-in-use';
import { PrometheusModule } from '../prometheus/prometheus.module';
import { PrometheusService } from '../prometheus/prometheus.service';
import { ApiRegistry } from '#serving/extension-server';
import { ExternalMetricsController } from './external-metrics.controller';

/**
 * Serves `external.metrics.k8s.io` from Prometheus. It is only registered once a HorizontalPodAutoscaler has a metric of the type `External`.
 * Without Prometheus it has no metrics, but is still there for an APIService from an earlier start: namespaces cannot be deleted while the
 * server of one is unavailable.
 */
@Module({ imports: [PrometheusModule], controllers: [ExternalMetricsController] })
export class ExternalMetricsModule {
  constructor(
    registry: ApiRegistry,
    prometheus: PrometheusService,
    @InjectDependencies() { informers }: ControllerDependencies,
  ) {
    const isUsed = metricsInUse(informers);
    registry.add({
      group: 'external.metrics.k8s.io',
      version: 'v1beta1',
      groupPriorityMinimum: 100,
      versionPriority: 100,
      resources: [],
      isWanted: () => prometheus.isConfigured && isUsed(['External']),
    });
  }
}
