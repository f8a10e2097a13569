import { Controller, Get, NotFoundException, Param, Query } from '@nestjs/common';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { formatGroupResource, formatTime, type GroupResource } from '#machinery';
import { metricNotFound, metricQuantity } from '../prometheus/metric-value';
import { PrometheusService } from '../prometheus/prometheus.service';
import { labelMatcher } from '#serving/extension-server';
import { type AutoscalerConfig } from '../config';
import { type MetricSource, type ObjectMetric } from './metric-source';
import { PrometheusMetrics } from './prometheus-metrics';
import { ScrapedPods } from './scraped-pods';

const versions = ['v1beta1', 'v1beta2'];

interface Parameters {
  readonly version: string;
  readonly namespace?: string;
  /** `pods`, `deployments.apps` */
  readonly resource: string;
  /** `*` for all objects that the query selects. */
  readonly name: string;
  readonly metric: string;
}

interface Selectors {
  /** Selects objects. */
  readonly labelSelector?: string;
  /** Selects series. */
  readonly metricLabelSelector?: string;
}

/** Values of metrics of objects. */
@Controller('apis/custom.metrics.k8s.io/:version')
export class CustomMetricsController {
  private readonly source: MetricSource;

  constructor(
    prometheus: PrometheusService,
    @InjectConfig() { reader }: AutoscalerConfig,
    @InjectDependencies() dependencies: ControllerDependencies,
  ) {
    this.source = prometheus.isConfigured
      ? new PrometheusMetrics(prometheus, reader ?? dependencies.client, dependencies)
      : new ScrapedPods(dependencies, reader ?? dependencies.client);
  }

  @Get(['namespaces/:namespace/:resource/:name/:metric', ':resource/:name/:metric'])
  async values(@Param() parameters: Parameters, @Query() selectors: Selectors): Promise<object> {
    const { version, metric, name, namespace } = parameters;
    if (!versions.includes(version)) throw new NotFoundException();
    const resource = parseResource(parameters.resource);
    const values = await this.source.read({
      metric,
      series: labelMatcher(selectors.metricLabelSelector),
      resource,
      ...(namespace === undefined ? {} : { namespace }),
      name,
      objects: labelMatcher(selectors.labelSelector),
    });
    if (values.length === 0) {
      throw metricNotFound(metric, `${formatGroupResource(resource)}${name === '*' ? '' : ` ${name}`}`);
    }
    const items = values.map((value) => valueOf(parameters, value));
    return { kind: 'MetricValueList', apiVersion: `custom.metrics.k8s.io/${version}`, metadata: {}, items };
  }

  @Get('namespaces/:namespace/metrics/:metric')
  ofNamespace(
    @Param() { version, namespace, metric }: Omit<Parameters, 'resource' | 'name'> & { readonly namespace: string },
    @Query() selectors: Selectors,
  ): Promise<object> {
    return this.values({ version, resource: 'namespaces', name: namespace, metric }, selectors);
  }
}

/** `deployments.apps` */
function parseResource(text: string): GroupResource {
  const [resource = '', ...group] = text.split('.');
  return { group: group.join('.'), resource };
}

function valueOf({ version, namespace, metric }: Parameters, { object, time, value }: ObjectMetric): object {
  return {
    describedObject: { ...object, namespace },
    ...(version === 'v1beta1' ? { metricName: metric, selector: null } : { metric: { name: metric, selector: null } }),
    timestamp: formatTime(time),
    value: metricQuantity(value),
  };
}
