import { Module } from '@nestjs/common';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { metricsInUse } from '../horizontal/metrics-in-use';
import { PrometheusModule } from '../prometheus/prometheus.module';
import { PrometheusService } from '../prometheus/prometheus.service';
import { ApiRegistry } from '#serving/extension-server';
import { CustomMetricsController } from './custom-metrics.controller';

/** The `versionPriority` of each version: clients prefer the highest. */
const versions = { v1beta1: 100, v1beta2: 200 };

/**
 * Serves `custom.metrics.k8s.io` from Prometheus, or without it from the pods themselves. It is only registered once a
 * HorizontalPodAutoscaler has such a metric, so that clusters with another adapter do not notice it.
 */
@Module({ imports: [PrometheusModule], controllers: [CustomMetricsController] })
export class CustomMetricsModule {
  constructor(
    registry: ApiRegistry,
    prometheus: PrometheusService,
    @InjectDependencies() { informers }: ControllerDependencies,
  ) {
    const isUsed = metricsInUse(informers);
    const types = prometheus.isConfigured ? ['Pods', 'Object'] : ['Pods'];
    const isWanted = (): boolean => isUsed(types);
    for (const [version, versionPriority] of Object.entries(versions)) {
      registry.add({
        group: 'custom.metrics.k8s.io',
        version,
        groupPriorityMinimum: 100,
        versionPriority,
        resources: [],
        isWanted,
      });
    }
  }
}
