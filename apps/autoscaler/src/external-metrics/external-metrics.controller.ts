import { Controller, Get, Param, Query } from '@nestjs/common';
import { formatTime } from '#machinery';
import { equals, matchersOf } from '../prometheus/matchers';
import { metricNotFound, metricQuantity } from '../prometheus/metric-value';
import { PrometheusService } from '../prometheus/prometheus.service';
import { sumOf } from '../prometheus/series';
import { labelMatcher } from '#serving/extension-server';

/** Values of any series in Prometheus that has the label `namespace`. */
@Controller('apis/external.metrics.k8s.io/v1beta1')
export class ExternalMetricsController {
  constructor(private readonly prometheus: PrometheusService) {}

  @Get('namespaces/:namespace/:metric')
  async values(
    @Param() { namespace, metric }: { readonly namespace: string; readonly metric: string },
    @Query('labelSelector') labelSelector?: string,
  ): Promise<object> {
    const matchers = [equals('namespace', namespace), ...matchersOf(labelMatcher(labelSelector))];
    const samples = await this.prometheus.query(sumOf(metric, matchers));
    if (samples.length === 0) throw metricNotFound(metric, `series with ${matchers.join(', ')}`);
    const items = samples.map(({ labels, time, value }) => ({
      metricName: metric,
      metricLabels: labels,
      timestamp: formatTime(time),
      value: metricQuantity(value),
    }));
    return { kind: 'ExternalMetricValueList', apiVersion: 'external.metrics.k8s.io/v1beta1', metadata: {}, items };
  }
}
